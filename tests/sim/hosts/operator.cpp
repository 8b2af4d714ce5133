#include "operator.hpp"

#include <algorithm>
#include <sstream>

#include "conductor.hpp"
#include "core/lib/base/text.hpp"
#include "core/raft/consensus/sole_survivor.hpp"
#include "core/tools/cluster_view/status_page.hpp"
#include "core/tools/conductorctl/cli/command_table.hpp"
#include "core/tools/conductorctl/doctor/checks.hpp"
#include "core/tools/conductorctl/show/status.hpp"
#include "replay.hpp"
#include "settings.hpp"

namespace conductor::sim::hosts {

namespace ctl = conductor::conductorctl;

namespace {

ctl::Response response_of(const Result<RpcAnswer, Loss>& answer) {
    http::RpcFailure failure;
    if (!answer) {
        const bool refused = answer.error() == Loss::refused;
        failure.cause = refused ? http::Errc::refused : http::Errc::timed_out;
        failure.message = refused ? "connection refused" : "context deadline exceeded";
        return failure;
    }
    if (answer->code == 0) return ctl::Response{boost::system::in_place_value, answer->text};
    failure.kind = answer->code > 0 ? http::RpcFailure::Kind::status : http::RpcFailure::Kind::remote;
    failure.code = answer->code;
    failure.message = answer->text;
    failure.data = answer->data;
    return failure;
}

std::string query_of(const http::Url& url) {
    const auto mark = url.target.find('?');
    return mark == std::string::npos ? "" : url.target.substr(mark + 1);
}

bool changes_something(const http::RpcCall& call) {
    if (call.method == "conductor_callNode")
        return call.params.find("Sequencer\"") != std::string::npos ||
               call.params.find("admin_overrideLeader") != std::string::npos;
    return call.method != "conductor_status" && call.method != "conductor_peers" &&
           call.method != "conductor_peerStatus" && call.method != "conductor_active";
}

class Terminal final : public ctl::Surroundings {
public:
    Terminal(Host& host, std::optional<std::uint64_t> changes)
        : host_{host}, world_{host.world}, changes_left_{changes} {
        if (world_.hashes_texts) recording.emplace(Recording{settings_of(host).local, now(), unix_ms()});
    }

    std::optional<Recording> recording;  ///< only if the run is to be compared

    [[nodiscard]] Instant now() const override { return world_.schedule.now(); }
    [[nodiscard]] std::int64_t unix_ms() const override { return world_.unix_ms(); }
    void sleep(Duration time) override {
        world_.actors.sleep(time);
        if (recording) recording->steps.push_back({now()});
    }
    [[nodiscard]] config::LocalDaemon local_daemon(const ctl::Context&) const override {
        return settings_of(host_).local;
    }

    cluster_view::Survey survey(const cluster_view::SurveyPlan& plan) override {
        cluster_view::SurveyRounds rounds{plan};
        for (auto queries = rounds.next(); !queries.empty(); queries = rounds.next())
            for_all<Report>(
                queries.size(),
                [&](std::size_t i) {
                    return Target{host_at(queries[i].contact.conductor.url.host), plan.timeout};
                },
                [](std::size_t) {
                    return
                        [](Conductor& conductor, const Respond<Report>& respond) { conductor.report(respond); };
                },
                [&](std::size_t i, Result<Report, Loss> report) {
                    take(queries[i].member, std::move(report));
                });
        auto found = rounds.result();
        if (const auto* source = plan.discover ? go_between(found) : nullptr)
            add_relayed(found.cluster, gathered_by(*host_at(source->conductor.url.host)));
        if (recording) recording->steps.push_back({now(), found});
        return found;
    }

    std::vector<ctl::Response> call_all(const std::vector<http::RpcCall>& calls) override {
        std::vector<ctl::Response> responses(calls.size());
        for_all<RpcAnswer>(
            calls.size(),
            [&](std::size_t i) {
                const auto& url = calls[i].url;
                return Target{url.port == 8547 ? host_at(url.host) : nullptr, calls[i].limit};
            },
            [&](std::size_t i) {
                return
                    [request = RpcRequest{calls[i].method, calls[i].params, query_of(calls[i].url), host_.ip}](
                        Conductor& conductor, const Respond<RpcAnswer>& respond) {
                        conductor.serve(request, respond);
                    };
            },
            [&](std::size_t i, const Result<RpcAnswer, Loss>& answer) { responses[i] = response_of(answer); });
        for (std::size_t i = 0; i < calls.size(); ++i) {
            if (!changes_something(calls[i])) continue;
            host_.say("  " + calls[i].url.host + " " + calls[i].method + " " + calls[i].params + " -> " +
                      (responses[i] ? *responses[i] : responses[i].error().message));
            if (changes_left_ && --*changes_left_ == 0) throw Killed{};
        }
        if (recording) recording->steps.push_back({now(), {}, responses});
        return responses;
    }

    std::vector<std::string> dial_all(const std::vector<std::string>& addresses, Duration limit) override {
        std::vector<std::string> errors;
        bool waits = false;
        for (const auto& address : addresses) {
            const auto* other = host_at(address);
            const bool refused = world_.reaches(host_, other) ? !other->conductor || other->opens_log()
                                                              : world_.rejects(host_, other);
            const bool open = world_.reaches(host_, other) && !refused;
            errors.emplace_back(open ? "" : refused ? "connection refused" : "connection timed out");
            waits = waits || (!open && !refused);
        }
        world_.actors.sleep(waits ? limit : std::chrono::milliseconds{1});
        if (recording) recording->steps.push_back({now(), {}, {}, errors});
        return errors;
    }

private:
    using Report = cluster_view::Report;
    struct Target {
        Host* host;
        Duration limit;
    };

    [[nodiscard]] Host* host_at(const std::string& address) const {
        return address == "127.0.0.1" ? &host_ : world_.at(address);
    }

    /// Makes `count` calls at once, and returns when all have ended.
    template <class Reply>
    void for_all(std::size_t count, const auto& target_of, const auto& request_of, const auto& take_reply) {
        auto left = count;
        bool ended = count == 0;
        for (std::size_t i = 0; i < count; ++i) {
            const Target target = target_of(i);
            world_.call<Reply>(host_, target.host, target.limit, request_of(i),
                               [&, i](const Result<Reply, Loss>& reply) {
                                   take_reply(i, reply);
                                   ended = --left == 0;
                               });
        }
        world_.actors.await(ended);
    }

    /// As `conductor_clusterStatus`.
    std::vector<Report> gathered_by(Host& source) {
        std::vector<Report> reports;
        auto left = source.peers.size();
        bool ended = false;
        for (auto* other : source.peers)
            world_.call<Report>(
                source, other == &source || !(other->mute || source.mute) ? other : nullptr,
                std::chrono::milliseconds{700},
                [](Conductor& conductor, const Respond<Report>& respond) { conductor.report(respond); },
                [&, other](Result<Report, Loss> report) {
                    if (report && report->id == other->id) reports.push_back(std::move(*report));
                    ended = --left == 0;
                });
        world_.actors.await(ended);
        return reports;
    }

    static void take(cluster_view::Member& member, Result<Report, Loss> report) {
        member.conductord = report.has_value();
        if (report) {
            member.report = std::move(*report);
        } else if (report.error() == Loss::refused) {
            member.error = "connection refused";
        } else {
            member.error = "timed out";
            member.cause = cluster_view::NoReport::timed_out;
        }
    }

    Host& host_;
    World& world_;
    std::optional<std::uint64_t> changes_left_;
};

/// The first and the last number in `lacks block 7` or `lacks the blocks 7 to 9`.
std::optional<std::pair<std::uint64_t, std::uint64_t>> named_loss(const std::string& refusal) {
    for (const std::string_view lead : {" lacks block ", " lacks the blocks "}) {
        const auto place = refusal.find(lead);
        if (place == std::string::npos) continue;
        std::istringstream rest{refusal.substr(place + lead.size())};
        std::uint64_t first = 0, last = 0;
        std::string word;
        if (rest >> first) return std::pair{first, rest >> word >> last && word == "to" ? last : first};
    }
    return std::nullopt;
}

/// Fills `context` from the command table, and returns the command.
const ctl::Command& read_command_line(const Words& words, ctl::Context& context) {
    static const auto commands = ctl::all_commands();
    const auto two_words = words.size() > 1 ? words[0] + " " + words[1] : "";
    const auto found = std::ranges::find_if(commands, [&](const ctl::Command& known) {
        return known.name == words.at(0) || known.name == two_words;
    });
    if (found == commands.end()) throw Violation{"there is no command " + text::join(words, " ")};
    context.command = found->name;
    auto parameters = found->all_parameters();
    parameters.insert(parameters.end(), ctl::global_options().begin(), ctl::global_options().end());
    for (std::size_t i = found->name == two_words ? 2 : 1; i < words.size(); ++i) {
        const auto parameter = std::ranges::find_if(parameters, [&](const ctl::Parameter& known) {
            if (words[i].starts_with("--")) return known.name == words[i];
            return !known.is_option() && (known.count == ctl::Count::any || !context.has(known.name));
        });
        if (parameter == parameters.end()) throw Violation{found->name + " does not take " + words[i]};
        if (parameter->is_option() && parameter->value != ctl::Value::none) ++i;
        context.values[parameter->name].push_back(words.at(i));
    }
    for (const auto& parameter : parameters) {
        if (context.has(parameter.name)) continue;
        if (parameter.count == ctl::Count::required) throw Violation{found->name + " needs " + parameter.name};
        if (!parameter.default_value.empty()) context.values[parameter.name] = {parameter.default_value};
    }
    context.values["--yes"] = {"true"};
    return *found;
}

Outcome run_on(ctl::Surroundings& surroundings, const Words& words, ctl::Format format) {
    std::ostringstream output;
    ctl::Context context{output, output};
    context.format = format;
    context.surroundings = &surroundings;
    Outcome outcome;
    try {
        outcome.exit_code = read_command_line(words, context).run(context);
    } catch (const ctl::CommandError& error) {
        outcome.exit_code = context.report(error);
    } catch (const Killed&) {
        output << "(killed)\n";
    }
    outcome.output = output.str();
    return outcome;
}

void hash_outcome(World& world, const Outcome& outcome) {
    world.hash_text(outcome.output + "exit code " + std::to_string(outcome.exit_code.value_or(-1)));
}

void hash_replay(World& world, const Recording& recording, const Words& words, ctl::Format format) {
    Replay replay{recording};
    hash_outcome(world, run_on(replay, words, format));
}

// `doctor` measures through real sockets, so only the findings that follow from the reports are known here.
void hash_doctor(World& world, const cluster_view::Cluster& cluster) {
    using ctl::doctor::Grade;
    std::map<std::string, ctl::doctor::MemberFacts> facts;
    for (const auto& member : cluster.members) facts[member.id] = {};
    for (const auto& finding : ctl::doctor::examine(cluster, diagnose(cluster), facts)) {
        const auto* grade = finding.grade == Grade::error     ? "error"
                            : finding.grade == Grade::warning ? "warning"
                                                              : "-";
        world.hash_text(
            text::join(Words{finding.check, finding.member, grade, finding.text, finding.fix}, " "));
    }
}

/// Hashes what `status` and the status page show of one survey. The other views take too long for each survey.
void hash_sight(Host& at, Recording recording, const cluster_view::Cluster& cluster) {
    auto& world = at.world;
    recording.steps.push_back({world.schedule.now()});  // for the calls of `health`
    world.hash_text(status_page(cluster, at.id, world.unix_ms()));
    const bool all_views = world.hashed_sights++ % 8 == 0;
    for (const auto& view : all_views ? Words{"status", "members", "health", "log"} : Words{"status"})
        for (const auto format : {ctl::Format::table, ctl::Format::json})
            hash_replay(world, recording, {view}, format);
    if (!all_views) return;
    hash_doctor(world, cluster);
    // The simulated network passes a report on without parsing it.
    for (const auto& member : cluster.members)
        if (member.report) world.hash_text(to_json(cluster_view::read_report(to_json(*member.report)).value()));
}

// A host that cannot see the whole cluster may be wrong about the chain.
void note_alarm(Host& at, Instant asked_at, const std::string& words) {
    const auto is_in_sight = [&](const Host& host) {
        return host.awake() && at.world.reaches(at, &host) && at.world.at(host.ip) == &host &&
               host.conductor->identity().cluster == at.conductor->identity().cluster;
    };
    if (at.awake() && std::ranges::all_of(at.world.hosts, is_in_sight))
        at.chain.called_stopped(asked_at, at.id + " says: " + words);
}

}  // namespace

Outcome command(Host& at, const Words& words, std::optional<std::uint64_t> changes) {
    at.say("$ conductorctl " + text::join(words, " "));
    Terminal terminal{at, changes};
    const auto began = terminal.now();
    auto outcome = run_on(terminal, words, ctl::Format::table);
    if (const auto error = outcome.output.rfind("conductorctl: ");
        error != std::string::npos && outcome.output.find("chain has stopped", error) != std::string::npos)
        note_alarm(at, began, outcome.output.substr(error));
    if (terminal.recording) {
        hash_outcome(at.world, outcome);
        hash_replay(at.world, *terminal.recording, words, ctl::Format::json);
    }
    at.say("conductorctl " + words.front() + " ends:\n" + outcome.output);
    return outcome;
}

Outcome insist(Host& at, Words words) {
    while (true) {
        auto outcome = command(at, words);
        const auto begin = outcome.output.rfind("conductorctl: refused: ");
        if (outcome.done() || begin == std::string::npos) return outcome;
        const auto refusal = outcome.output.substr(begin);
        const auto* const flag = refusal.find("--force") < refusal.find("--i-fenced-the-others")
                                     ? "--force"
                                     : "--i-fenced-the-others";
        if (refusal.find(flag) == std::string::npos || std::ranges::count(words, flag) != 0) return outcome;
        words.emplace_back(flag);
        if (const auto loss = named_loss(refusal)) at.chain.ledger.given_up(loss->first, loss->second);
    }
}

std::optional<Sight> status(Host& at, Words options) {
    std::ostringstream output;
    Terminal terminal{at, {}};
    ctl::Context context{output, output};
    context.surroundings = &terminal;
    options.insert(options.begin(), "status");
    (void)read_command_line(options, context);
    ctl::Session session{context};
    const auto began = terminal.now();
    const auto& members = session.refresh().members;
    if (terminal.recording) hash_sight(at, *terminal.recording, session.cluster());
    if (std::ranges::none_of(members, [](const auto& member) { return member.report.has_value(); })) return {};
    Sight sight{session.cluster(), ctl::problems_of(session)};
    for (const auto& problem : sight.problems)
        if (problem.stopped) note_alarm(at, began, problem.text);
    if (at.world.trace.enabled())
        at.world.trace.line(terminal.now(), at.id + ": $ conductorctl status\n" +
                                                ctl::member_table(context, sight.cluster) +
                                                ctl::problem_list(context, sight.problems));
    return sight;
}

void recover(Host& survivor) {
    survivor.say("$ conductorctl recover --i-fenced-the-others");
    auto& data = survivor.data;
    consensus::Survivor found{data.identity.value_or(consensus::Identity{}), data.hard_state, {}, {}};
    for (const auto& entry : data.log) {
        found.last = entry.position;
        if (entry.configuration) found.configuration = *entry.configuration;
    }
    const auto writes =
        consensus::plan_sole_survivor(found, survivor.raft_address(), survivor.world.random.next());
    if (!writes) throw Violation{"recover: " + writes.error().text};
    data.identity = writes->identity;
    data.log.push_back(writes->entry);
    data.hard_state = writes->released;
}

}  // namespace conductor::sim::hosts
