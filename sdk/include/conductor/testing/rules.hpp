// The conformance rules, shared by `conductorctl plugin validate` and conformance.hpp. They need no test
// framework. The plugin runs on the calling thread, so a hang or crash affects the caller.
#pragma once

#include <conductor/testing/calls.hpp>
#include <conductor/testing/traces.hpp>

#include <algorithm>
#include <chrono>
#include <functional>
#include <limits>
#include <optional>
#include <thread>

namespace conductor {
inline namespace sdk_0_3 {
namespace testing {

/// Sets options for the test. A required option that is still missing gets a value that fits its type and
/// bounds.
using Setup = std::function<void(const std::string& id, Host& host)>;

/// The plugin under test, and the state of the process before its first call.
struct Subject {
    Subject(const Library& from, const conductor_descriptor& one, Setup with)
        : library{from}, plugin{one}, setup{std::move(with)}, before{Traces::now()} {}
    const Library& library;
    const conductor_descriptor& plugin;
    Setup setup;
    Traces before;
};

struct Seen {
    std::string problem;  ///< empty if the rule passed
    std::string note;     ///< additional information
};

struct Rule {
    std::string name;
    bool needs_life;  ///< skipped if the plugin cannot be created and called
    bool gives_life;  ///< a failure means that it cannot be created and called
    std::function<Seen(const Subject&)> check;
};

inline constexpr const char* can_be_made = "it can be made";

namespace detail {

inline const conductor_option& option_at(const conductor_descriptor& plugin, std::uint32_t index) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(plugin.options);
    return *reinterpret_cast<const conductor_option*>(bytes + std::size_t{index} * plugin.option_stride);
}

inline Host::Value plausible(const conductor_option& option) {
    const auto least = option.min <= option.max ? option.min : std::int64_t{1};
    switch (option.type) {
        case CONDUCTOR_BOOL:
            return std::int64_t{0};
        case CONDUCTOR_INT:
        case CONDUCTOR_DURATION:
        case CONDUCTOR_BYTES:
            return least;
        case CONDUCTOR_REAL:
            return static_cast<double>(least);
        case CONDUCTOR_CHOICE: {
            const std::string all{option.choices != nullptr ? option.choices : ""};
            return all.substr(0, all.find('|'));
        }
        case CONDUCTOR_ENDPOINT:
            return std::string{"node"};
        default:
            return std::string(static_cast<std::size_t>(std::clamp<std::int64_t>(least, 1, 4096)), 'x');
    }
}

inline void ready(Host& host, const Subject& subject) {
    const auto& plugin = subject.plugin;
    if (std::string_view{plugin.kind} == CONDUCTOR_LEADER_TRANSFER) host.withheld = {CONDUCTOR_RPC};
    if (subject.setup) subject.setup(plugin.id, host);
    fill_in(host, plugin);
    for (std::uint32_t i = 0; i < plugin.option_count; ++i) {
        const auto& option = option_at(plugin, i);
        if ((option.flags & CONDUCTOR_REQUIRED) != 0 && !host.has_option(option.key))
            host.option(option.key, plausible(option));
    }
}

/// One instance that is created but not started. The destructor destroys it.
class Life {
public:
    Life(const Subject& subject, const char* id, const conductor_host& host) {
        Call call;
        status = subject.library.entry().create(id, &host, &call, &plugin);
        error = call.error_text;
        if (status < 0) plugin = nullptr;
    }
    ~Life() {
        if (plugin != nullptr) plugin->destroy(plugin->self);
    }
    Life(const Life&) = delete;
    Life& operator=(const Life&) = delete;

    [[nodiscard]] std::string why() const {
        if (plugin != nullptr) return {};
        if (status >= 0) return "create gave no instance";
        return "create: " + (error.empty() ? "status " + std::to_string(status) : error);
    }
    /// Returns the error, or an empty string.
    [[nodiscard]] std::string start() const {
        Call call;
        const auto started = plugin->start(plugin->self, &call);
        if (started >= 0) return {};
        return "start: " + (call.error_text.empty() ? "status " + std::to_string(started) : call.error_text);
    }
    void stop() const {
        const Call call{std::chrono::seconds{2}};
        plugin->stop(plugin->self, &call);
    }
    [[nodiscard]] std::vector<WorkCall> calls(const Subject& subject) const {
        return work_calls(subject.plugin.kind, plugin->extension(plugin->self, subject.plugin.kind));
    }

    conductor_status status = CONDUCTOR_INTERNAL;
    const conductor_plugin* plugin = nullptr;
    std::string error;
};

inline Seen notes(const Subject& subject) {
    const auto& entry = subject.library.entry();
    const auto abi = std::to_string(entry.abi_major) + "." + std::to_string(entry.abi_minor);
    const NoteLines wanted{{"abi", abi},
                           {"kind", subject.plugin.kind},
                           {"id", subject.plugin.id},
                           {"version", subject.plugin.version}};
    // A Go library has its identity in struct tags. The host compares these when it loads the library.
    const NoteLines of_go{{"abi", abi}, {"type", "2"}};
    for (const auto& note : notes_of(subject.library.path()))
        if (note == wanted || note == of_go) return {};
    return {"no note matches the descriptor", {}};
}

inline Seen describes(const Subject& subject) {
    const auto& entry = subject.library.entry();
    const auto all = subject.library.plugins();
    const auto count = static_cast<std::uint32_t>(all.size());
    if (all != subject.library.plugins()) return {"describe() answers differently each time", {}};
    for (const auto past : {count, count + 1, std::numeric_limits<std::uint32_t>::max()})
        if (entry.describe(past) != nullptr) return {"describe() answers beyond its end", {}};
    return {};
}

inline Seen refuses_ids(const Subject& subject) {
    for (const char* id : {static_cast<const char*>(nullptr), "", "org.example.no-such-plugin"}) {
        Host host;
        ready(host, subject);
        if (Life{subject, id, host}.plugin == nullptr) continue;
        return {id == nullptr ? "create() accepts a null id"
                              : "create() accepts the id \"" + std::string{id} + "\"",
                {}};
    }
    return {};
}

inline Seen survives(const Subject& subject, Host& host) {
    const Life life{subject, subject.plugin.id, host};
    if (life.plugin != nullptr) return {};
    if (life.status >= 0) return {life.why(), {}};
    if (life.error.empty()) return {"refused without an error text", {}};
    constexpr std::size_t longest = 200;  // the error may quote an absurd value
    return {{}, "refused: " + life.error.substr(0, longest) + (life.error.size() > longest ? "..." : "")};
}

inline Seen survives_without(const Subject& subject) {
    Host host;
    return survives(subject, host);
}

// Values that the daemon would never pass: extremes, wrong types, long lists and invalid UTF-8.
inline Seen survives_absurd(const Subject& subject) {
    const std::vector<Host::Value> absurd{INT64_MIN,     INT64_MAX,
                                          -1e308,        std::numeric_limits<double>::quiet_NaN(),
                                          std::string{}, std::string(70'000, '\xff')};
    Seen seen;
    for (const int count : {1, 64}) {
        for (const auto& value : absurd) {
            Host host;
            for (std::uint32_t i = 0; i < subject.plugin.option_count; ++i)
                for (int n = 0; n < count; ++n) host.option(option_at(subject.plugin, i).key, value);
            seen = survives(subject, host);
            if (!seen.problem.empty()) return seen;
        }
    }
    return seen;
}

inline Seen lives(const Subject& subject) {
    Host host;
    ready(host, subject);
    const Life life{subject, subject.plugin.id, host};
    if (life.plugin == nullptr) return {life.why(), {}};
    const auto why = life.start();
    life.stop();
    return {why, {}};
}

inline Seen odd_lives(const Subject& subject) {
    Host host;
    ready(host, subject);
    if (const Life never_started{subject, subject.plugin.id, host}; never_started.plugin == nullptr)
        return {never_started.why(), {}};
    {
        const Life only_stopped{subject, subject.plugin.id, host};
        if (only_stopped.plugin == nullptr) return {only_stopped.why(), {}};
        only_stopped.stop();
    }
    const Life stopped_twice{subject, subject.plugin.id, host};
    if (stopped_twice.plugin == nullptr) return {stopped_twice.why(), {}};
    const auto why = stopped_twice.start();
    stopped_twice.stop();
    stopped_twice.stop();
    return {why, {}};
}

inline Seen extensions(const Subject& subject) {
    Host host;
    ready(host, subject);
    const Life life{subject, subject.plugin.id, host};
    if (life.plugin == nullptr) return {life.why(), {}};
    const auto ask = [&life](const char* id) { return life.plugin->extension(life.plugin->self, id); };
    const auto* own = ask(subject.plugin.kind);
    if (auto wrong = table_problem(subject.plugin.kind, own); !wrong.empty()) return {wrong, {}};
    if (own != ask(subject.plugin.kind)) return {"its table changes between calls", {}};
    if (ask(nullptr) != nullptr) return {"it has a table for a null id", {}};
    if (ask("org.example.no-such-kind/1") != nullptr) return {"it has a table for an unknown kind", {}};
    return {};
}

// A driver that can start without a head must declare it, or the host will never request such a start.
inline Seen refuses_headless(const Subject& subject) {
    if (std::string_view{subject.plugin.kind} != CONDUCTOR_SEQUENCER_DRIVER) return {};
    Host host;
    ready(host, subject);
    const Life life{subject, subject.plugin.id, host};
    if (life.plugin == nullptr) return {life.why(), {}};
    const auto& table = *static_cast<const conductor_sequencer_driver*>(
        life.plugin->extension(life.plugin->self, subject.plugin.kind));
    if ((table.flags & CONDUCTOR_NEEDS_NO_HEAD) != 0) return {};
    if (auto why = life.start(); !why.empty()) return {why, {}};
    const Call call;
    const auto status = table.start_sequencer(life.plugin->self, &call, nullptr);
    life.stop();
    if (status == CONDUCTOR_BAD_CONFIG) return {};
    return {"a start without a head is status " + std::to_string(status) +
                ", but must be BAD_CONFIG without CONDUCTOR_NEEDS_NO_HEAD",
            {}};
}

inline constexpr std::chrono::milliseconds late_by{50};

/// How long after its deadline, or after an early cancellation, the call returned.
inline std::chrono::milliseconds lateness(const Life& life, const WorkCall& work, bool cancelled) {
    using Clock = std::chrono::steady_clock;
    using namespace std::chrono_literals;
    Call call{cancelled ? std::chrono::nanoseconds{10s} : 150ms};
    const auto due = Clock::now() + (cancelled ? 50ms : 150ms);
    std::thread alarm{[&call, due] {
        std::this_thread::sleep_until(due);
        call.cancel();
    }};
    (void)work.run(life.plugin->self, call);
    const auto late = std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - due);
    alarm.join();
    return late;
}

inline Seen obeys(const Subject& subject) {
    Host host;
    host.every_node_hangs();
    ready(host, subject);
    const Life life{subject, subject.plugin.id, host};
    if (life.plugin == nullptr) return {life.why(), {}};
    if (auto why = life.start(); !why.empty()) return {why, {}};
    Seen seen;
    for (const auto& work : life.calls(subject)) {
        for (const bool cancelled : {false, true}) {
            // The best of five attempts counts, because a busy machine can delay any of them.
            const auto attempt = [&] {
                host.monotonic_ns = Call::now_ns();
                return lateness(life, work, cancelled);
            };
            auto best = attempt();
            for (int i = 1; i < 5 && best > late_by; ++i) best = std::min(best, attempt());
            if (best <= late_by || !seen.problem.empty()) continue;
            seen.problem = work.name + " came back " + std::to_string(best.count()) + " ms after its " +
                           (cancelled ? "cancellation" : "deadline") + ", 50 are allowed";
        }
        if (!seen.problem.empty()) break;
    }
    life.stop();
    return seen;
}

// Creates an instance, makes each call once with all nodes unreachable, and destroys it.
inline std::string whole_life(const Subject& subject) {
    Host host;
    ready(host, subject);
    const Life life{subject, subject.plugin.id, host};
    if (life.plugin == nullptr) return life.why();
    if (auto why = life.start(); !why.empty()) return why;
    for (const auto& work : life.calls(subject)) {
        const Call call{std::chrono::seconds{1}};
        (void)work.run(life.plugin->self, call);
    }
    life.stop();
    return {};
}

/// Checks and observers have a process of their own, so they may bring the runtime of a language.
inline bool may_have_runtime(const conductor_descriptor& plugin) {
    const std::string_view kind{plugin.kind};
    return kind == CONDUCTOR_HEALTH_CHECK || kind == CONDUCTOR_OBSERVER;
}

/// True if a leak is certain. Further instances could then use up the tasks of the machine.
inline bool has_too_many_tasks(const Traces& before) {
    constexpr std::size_t most_threads = 256;  // the daemon's limit for a plugin's process
    constexpr std::size_t most_children = 16;
    return thread_count() > before.threads + most_threads || child_count() > before.children + most_children;
}

inline Seen thousand_lives(const Subject& subject) {
    using Clock = std::chrono::steady_clock;
    constexpr int wanted = 1000;
    constexpr int first = 100;                                    // caches fill
    constexpr std::size_t growth_per_life = 64;                   // bytes
    const auto warm_at = Clock::now() + std::chrono::seconds{3};  // for a plugin that is too slow for `first`
    const auto until = Clock::now() + std::chrono::seconds{15};
    Seen seen;
    std::optional<Traces> warm;
    std::size_t lived_warm = 0;
    std::size_t heap = 0;
    int lived = 0;
    bool flooded = false;
    for (; lived < wanted && !flooded && Clock::now() < until; ++lived) {
        if (!warm && (lived == first || Clock::now() >= warm_at)) warm = Traces::now();
        if (lived == first) heap = heap_in_use();
        if (auto why = whole_life(subject); !why.empty())
            return {"life " + std::to_string(lived + 1) + ": " + why, {}};
        if (warm) ++lived_warm;
        flooded = has_too_many_tasks(subject.before);
    }
    const auto held = heap_in_use();
    if (lived < wanted) seen.note = std::to_string(lived) + " instances within the time limit";
    const auto allowed = warm && !flooded && may_have_runtime(subject.plugin)
                             ? subject.before.with_runtime(*warm, lived_warm)
                             : subject.before;
    seen.problem = allowed.left_by(Traces::now());
    for (int i = 0; i < 30 && !seen.problem.empty(); ++i) {  // a joined thread leaves /proc a moment later
        std::this_thread::sleep_for(std::chrono::milliseconds{10});
        seen.problem = allowed.left_by(Traces::now());
    }
    const auto counted = static_cast<std::size_t>(std::max(lived - first, 1));
    if (heap != 0 && held > heap + counted * growth_per_life)
        seen.problem += (seen.problem.empty() ? "" : "; ") + std::string{"the heap grows by "} +
                        std::to_string((held - heap) / counted) + " bytes per instance";
    return seen;
}

}  // namespace detail

inline std::vector<Rule> rules() {
    return {{"the note matches the descriptor", false, false, &detail::notes},
            {"describe is constant and ends", false, false, &detail::describes},
            {"an unknown or missing id is refused", false, false, &detail::refuses_ids},
            {"no option at all does no harm", false, false, &detail::survives_without},
            {"absurd options do no harm", false, false, &detail::survives_absurd},
            {can_be_made, false, true, &detail::lives},
            {"destroyed without start, stopped twice", true, false, &detail::odd_lives},
            {"its own table is complete, unknown extensions are null", true, true, &detail::extensions},
            {"a driver says whether it needs a head", true, false, &detail::refuses_headless},
            {"deadline and cancellation are obeyed", true, false, &detail::obeys},
            {"a thousand instances leak nothing", true, false, &detail::thousand_lives}};
}

/// Checks all rules in order, also after a failure. Rules that need an instance are skipped if none can be
/// created. Calls `begins(name)` before each rule and `ended(name, seen)` after it.
template <class Begins, class Ended>
void conform(const Subject& subject, Begins&& begins, Ended&& ended) {
    bool alive = true;
    for (const auto& rule : rules()) {
        if (rule.needs_life && !alive) return;
        begins(rule.name);
        Seen seen;
        try {
            seen = rule.check(subject);
        } catch (const std::exception& error) {
            seen.problem = std::string{"an exception left the plugin: "} + error.what();
        } catch (...) {
            seen.problem = "an exception left the plugin";
        }
        if (rule.gives_life && !seen.problem.empty()) alive = false;
        ended(rule.name, seen);
    }
}

}  // namespace testing
}  // namespace sdk_0_3
}  // namespace conductor
