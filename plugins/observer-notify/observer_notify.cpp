// Two observers: one posts each event to a URL, and one runs a program for it. The host repeats an event after
// an error that may pass, so each only has to tell those errors from the others.
#include <sysexits.h>
#include <conductor/cpp/observer.hpp>

#include <algorithm>

#include "plugins/health-exec/program.hpp"

namespace {

using conductor::Failure;
using conductor::view;

constexpr auto events_option = conductor::live(conductor::list_of(conductor::option_choice(
    "events", nullptr,
    "elected|stepped_down|leader_lost|new_leader|transfer|unhealthy|sequencer_started|sequencer_stopped|paused|"
    "drained|resumed|override_on|override_off|founded|voter_added|nonvoter_added|demoted|removed|head_reset|"
    "reorganisation|waived|stopped|plugin_crashed|problem_began|problem_ended",
    "the kinds of events to report; default: all")));

// Plain success would keep the other members from posting a problem that their observers select.
void require_selected(const std::vector<std::string>& kinds, const conductor_event& event) {
    if (!kinds.empty() && view(event.kind) != "test" && std::ranges::count(kinds, view(event.kind)) == 0)
        throw Failure(CONDUCTOR_ALREADY, "");
}

}  // namespace

class Webhook final : public conductor::Observer {
public:
    static constexpr conductor::About about{"io.conductord.webhook", "Webhook", CONDUCTOR_VERSION,
                                            "Posts each event as JSON"};
    static constexpr std::array options{
        conductor::live(conductor::required(conductor::option_endpoint("endpoint", nullptr, "where to post"))),
        events_option};

    explicit Webhook(conductor::Host host)
        : host_{host}, endpoint_{host.string("endpoint")}, kinds_{host.strings("events")} {}

    void observe(const conductor_call& call, const conductor_event& event) override {
        require_selected(kinds_, event);
        const auto page = host_.post(call, endpoint_, "", view(event.json));
        if (!page.ok()) throw Failure(page.status, page.why);
        const auto status = page.http_status;
        if (status >= 200 && status <= 299) return;
        const bool may_pass = status >= 500 || status == 408 || status == 429;
        throw Failure(may_pass ? CONDUCTOR_REMOTE_ERROR : CONDUCTOR_REFUSED,
                      "HTTP status " + std::to_string(status) + ": " + page.body.substr(0, 200));
    }

private:
    conductor::Host host_;
    std::string endpoint_;
    std::vector<std::string> kinds_;
};

class EventProgram final : public conductor::Observer {
public:
    static constexpr conductor::About about{"io.conductord.program", "Program", CONDUCTOR_VERSION,
                                            "Runs a program for each event"};
    static constexpr auto options = conductor::together(Program::options, std::array{events_option});

    explicit EventProgram(conductor::Host host) : program_{host}, kinds_{host.strings("events")} {}

    // A program may have done a part of its work, so it runs again only if it asks for that.
    void observe(const conductor_call& call, const conductor_event& event) override {
        require_selected(kinds_, event);
        const auto [code, output] = run(call, event);
        if (code != 0)
            throw Failure(code == EX_TEMPFAIL ? CONDUCTOR_REMOTE_ERROR : CONDUCTOR_REFUSED,
                          program_.path() + " exited with " + std::to_string(code) + ": " + output);
    }

private:
    [[nodiscard]] Program::Exit run(const conductor_call& call, const conductor_event& event) const try {
        return program_.run(call, {std::string{view(event.kind)}, std::string{view(event.line)},
                                   std::string{view(event.json)}});
    } catch (const Failure& failure) {
        throw Failure(CONDUCTOR_REFUSED, failure.what());
    }

    Program program_;
    std::vector<std::string> kinds_;
};

CONDUCTOR_EXPORT_PLUGINS(Webhook, EventProgram)
