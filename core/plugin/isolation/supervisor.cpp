#include "core/plugin/isolation/supervisor.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <climits>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/resources/resources.hpp"
#include "core/plugin/isolation/usage.hpp"
#include "core/plugin/process/crash_report.hpp"

namespace conductor::plugin::isolation {
namespace {

using namespace std::chrono_literals;

// Limits of time are counted in ticks, so that a pause of the whole machine ends no process.
constexpr auto tick_length = 100ms;
constexpr int ticks_to_load = 50;
constexpr int ticks_to_hang = 10;  // after the deadline of a call
constexpr int ticks_to_recover = 600;
constexpr auto create_limit = 5s;
constexpr std::chrono::milliseconds first_pause = 250ms;
constexpr std::chrono::milliseconds longest_pause = 30s;
// A process that sends more has to wait, so it cannot keep the daemon busy.
constexpr std::size_t bytes_per_tick = std::size_t{256} << 10U;
constexpr int lines_at_once = 50;  // of its output; then one in each tick

template <std::size_t count>
void poll_until(std::array<pollfd, count>& watched, SteadyTime until) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - SteadyTime::clock::now()).count();
    (void)::poll(watched.data(), count, static_cast<int>(std::clamp<std::int64_t>(left, 0, INT_MAX)));
}

/// What has arrived, which may be nothing. Empty at the end of the stream.
std::optional<std::string> receive(int fd) {
    std::array<char, 16384> bytes{};
    const auto size = ::recv(fd, bytes.data(), bytes.size(), MSG_DONTWAIT);
    if (size > 0) return std::string{bytes.data(), static_cast<std::size_t>(size)};
    return size < 0 && errno == EAGAIN ? std::optional{std::string{}} : std::nullopt;
}

OwnedFd new_signal() {
    return OwnedFd{open_or_use_spare([] { return ::eventfd(0, EFD_CLOEXEC); })};
}

Create creation_of(const HostServices& services) {
    return {services.name(), services.descriptor().id, services.options()};
}

template <class Table>
const Table& service_of(const HostServices& services, const char* id) {
    return *static_cast<const Table*>(services.service(&services, id));
}

}  // namespace

struct Supervisor::Life {
    const Process& process;
    UsageMeter meter;
    MessageReader<Notice> reader{};
    std::string unfinished_line{};
    SteadyTime next_tick{SteadyTime::clock::now() + tick_length};
    std::int64_t ticks{0};
    std::size_t bytes_read{0};  ///< in this tick
    int line_credit{lines_at_once};
    bool channel_open{true};
    bool output_open{true};
    bool over{false};
    Ending ending{};

    void end_for(std::string cause) {
        over = true;
        if (ending.how.empty()) ending.how = std::move(cause);
    }
};

Supervisor::Supervisor(Launch launch, std::string id, std::shared_ptr<PluginLog> log)
    : launch_{std::move(launch)}, id_{std::move(id)}, log_{std::move(log)}, finish_signal_{new_signal()} {}

// ---- for the other threads

void Supervisor::finish() {
    const std::scoped_lock lock{mutex_};
    finished_ = true;
    ::eventfd_write(finish_signal_.get(), 1);
}

Result<Described, ErrorText> Supervisor::await_description() {
    auto description = description_.get_future();
    // The thread answers sooner, unless the process hangs in the kernel and cannot be killed.
    if (description.wait_for(3 * ticks_to_load * tick_length) != std::future_status::ready)
        return ErrorText{"its process hung, and cannot be ended"};
    return description.get();
}

InstanceNumber Supervisor::add(HostServices& services) {
    const std::scoped_lock lock{mutex_};
    guests_.emplace(++last_number_, Guest{&services});
    return last_number_;
}

Returned Supervisor::create(InstanceNumber instance, const conductor_call& frame, bool patient) {
    std::unique_lock lock{mutex_};
    auto& guest = guests_.at(instance);
    guest.wanted = patient;
    const auto returned = exchange(lock, instance, creation_of(*guest.services), frame);
    // Only an error in the configuration ends a start. Any other may pass, and call() tries again.
    const auto status = returned ? returned->status : CONDUCTOR_TIMED_OUT;
    guest.wanted = status >= 0 || (patient && status != CONDUCTOR_BAD_CONFIG);
    if (guest.wanted) return {};
    if (channel_ >= 0) begin_call(instance, Stop{}, SteadyTime::clock::now() + create_limit);
    return returned.value_or(
        Returned{0, CONDUCTOR_INTERNAL, channel_ < 0 ? failure() : to_text(CallOutcome::late)});
}

Returned Supervisor::call(InstanceNumber instance, Request::Body body, const conductor_call& frame) {
    std::unique_lock lock{mutex_};
    auto& guest = guests_.at(instance);
    const bool busy =
        std::ranges::any_of(calls_, [&](const auto& one) { return one.second->instance == instance; });
    if (std::holds_alternative<Stop>(body)) {
        if (!std::exchange(guest.wanted, false)) return {};
    } else if (!guest.refusal.empty()) {
        if (!busy && channel_ >= 0) begin_create(instance);
        return {0, CONDUCTOR_UNREACHABLE, guest.refusal};
    } else if (!guest.created) {
        return {0, CONDUCTOR_UNREACHABLE, failure().empty() ? "it has not started yet" : failure()};
    } else if (busy) {  // calls must not pile up while a debugger holds the process
        return {0, CONDUCTOR_TIMED_OUT, to_text(CallOutcome::busy)};
    }
    if (auto returned = exchange(lock, instance, std::move(body), frame)) return std::move(*returned);
    // An observer must not get again the event that has ended its process.
    if (!guest.created) return {0, CONDUCTOR_INTERNAL, failure()};
    return {0, CONDUCTOR_TIMED_OUT, to_text(CallOutcome::late)};
}

void Supervisor::remove(InstanceNumber instance) {
    const std::scoped_lock lock{mutex_};
    guests_.erase(instance);
}

// ---- sending

std::optional<Returned> Supervisor::exchange(std::unique_lock<std::mutex>& lock, InstanceNumber instance,
                                             Request::Body body, const conductor_call& frame) {
    if (channel_ < 0) return std::nullopt;
    SteadyTime deadline{std::chrono::nanoseconds{frame.deadline_ns}};
    // The daemon's own instance must begin and end in time, whatever the process does.
    if (std::holds_alternative<Create>(body) || std::holds_alternative<Stop>(body)) deadline -= 2 * tick_length;
    const auto open = begin_call(instance, std::move(body), deadline);
    lock.unlock();
    std::array watched{pollfd{open->ended.get(), POLLIN, 0}, pollfd{frame.cancel_fd, POLLIN, 0}};
    poll_until(watched, deadline);
    lock.lock();
    return open->returned;
}

std::shared_ptr<Supervisor::OpenCall> Supervisor::begin_call(InstanceNumber instance, Request::Body body,
                                                             SteadyTime deadline) {
    constexpr std::array<std::string_view, std::variant_size_v<Request::Body>> names{"", "create", "judge",
                                                                                     "observe", "stop"};
    auto open = std::make_shared<OpenCall>(OpenCall{instance, names.at(body.index()), deadline, new_signal()});
    calls_[++last_number_] = open;
    tell_surroundings(instance);
    unsent_ += encode(Request{last_number_, instance, deadline, std::move(body)});
    flush();
    return open;
}

void Supervisor::begin_create(InstanceNumber instance) {
    begin_call(instance, creation_of(*guests_.at(instance).services), SteadyTime::clock::now() + create_limit);
}

void Supervisor::tell_surroundings(InstanceNumber instance) {
    auto& guest = guests_.at(instance);
    const auto& services = *guest.services;
    const std::pair current{services.ports().role->load(), services.ports().http->renewals()};
    const auto earlier = std::exchange(guest.told, current);
    if (earlier == current) return;
    Surroundings surroundings{current.first};
    if (!earlier || earlier->second != current.second)
        for (const auto& endpoint : services.ports().http->endpoints())
            if (services.options().names_endpoint(services.descriptor(), endpoint.first))
                surroundings.endpoints.insert(endpoint);
    unsent_ += encode(Request{.body = std::move(surroundings)});
}

// The next tick sends what the socket does not take now.
void Supervisor::flush() {
    if (unsent_.empty()) return;
    const auto sent = ::send(channel_, unsent_.data(), unsent_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent > 0) unsent_.erase(0, static_cast<std::size_t>(sent));
}

// ---- the thread

void Supervisor::run() {
    while (note_failure(live_once())) {
        std::array watched{pollfd{finish_signal_.get(), POLLIN, 0}};
        poll_until(watched, SteadyTime::clock::now() + pause_);
        if (watched[0].revents != 0) return;
    }
}

Supervisor::Ending Supervisor::live_once() {
    const auto process = Process::start(launch_);
    if (!process) return {process.error().text};
    Life life{*process, {process->init(), launch_}};
    while (!life.over) await_work(life);
    const auto status = process->end();
    // The report of a crash is the last line.
    for (life.bytes_read = 0; life.bytes_read < bytes_per_tick && read_output(life);) {
    }
    life.end_for(status);
    const std::scoped_lock lock{mutex_};
    channel_ = -1;
    return life.ending;
}

void Supervisor::await_work(Life& life) {
    const bool reads = life.bytes_read < bytes_per_tick;
    std::array watched{pollfd{reads && life.channel_open ? life.process.channel() : -1, POLLIN, 0},
                       pollfd{reads && life.output_open ? life.process.output() : -1, POLLIN, 0},
                       pollfd{finish_signal_.get(), POLLIN, 0}};
    poll_until(watched, life.next_tick);
    if (watched[0].revents != 0) read_channel(life);
    if (watched[1].revents != 0) read_output(life);
    if (watched[2].revents != 0) life.over = true;
    if (SteadyTime::clock::now() >= life.next_tick) tick(life);
}

void Supervisor::read_channel(Life& life) {
    const auto bytes = receive(life.process.channel());
    life.channel_open = bytes.has_value();
    if (!bytes) return;
    life.bytes_read += bytes->size();
    const auto notices = life.reader.take(*bytes);
    if (!notices) return life.end_for("sent " + notices.error().text);
    for (const auto& notice : *notices) {
        const std::scoped_lock lock{mutex_};
        std::visit([&](const auto& one) { take(life, one); }, notice);
    }
}

bool Supervisor::read_output(Life& life) {
    const auto bytes = receive(life.process.output());
    life.output_open = bytes.has_value();
    if (!bytes || bytes->empty()) return false;
    life.bytes_read += bytes->size();
    const auto all = life.unfinished_line + *bytes;
    auto lines = text::split(all, '\n');
    life.unfinished_line = lines.back().substr(0, detail_bound);
    lines.pop_back();
    const std::scoped_lock lock{mutex_};
    for (const auto line : lines) take_line(life, line.substr(0, detail_bound));
    return true;
}

void Supervisor::tick(Life& life) {
    const auto now = SteadyTime::clock::now();
    life.next_tick = now + tick_length;
    life.bytes_read = 0;
    life.line_credit = std::min(life.line_credit + 1, lines_at_once);
    if (life.process.has_ended()) return life.end_for({});
    auto usage = life.meter.measure();
    if (!usage.excess.empty()) return life.end_for(std::move(usage.excess));
    if (usage.held) return;
    ++life.ticks;

    const std::scoped_lock lock{mutex_};
    if (channel_ < 0) {
        if (life.ticks >= ticks_to_load)
            life.end_for("hung: its constructors or describe() did not return within 5 s");
        return;
    }
    for (const auto& [number, open] : calls_)
        if (now >= open->deadline && ++open->late_ticks > ticks_to_hang)
            life.end_for(text::concat("hung in ", open->name));
    // The plugin's own threads use role and endpoints between the calls.
    if (unsent_.empty())
        for (const auto& [number, guest] : guests_) tell_surroundings(number);
    flush();
    // A check that crashes in every run may run only once an hour.
    if (life.ticks < ticks_to_recover ||
        std::ranges::any_of(guests_, [](const auto& one) { return one.second.suspect; }))
        return;
    failure_.set({});
    pause_ = {};
}

bool Supervisor::note_failure(const Ending& ending) {
    const std::scoped_lock lock{mutex_};
    failure_.set("its process " + ending.how);
    unsent_.clear();
    for (auto& [number, guest] : guests_) guest = {guest.services, guest.wanted, false, guest.suspect};
    for (const auto& [number, open] : std::exchange(calls_, {})) {
        if (open->name == "judge" && guests_.contains(open->instance))
            guests_.at(open->instance).suspect = true;
        ::eventfd_write(open->ended.get(), 1);
    }
    const bool first = pause_ == pause_.zero() && descriptors()->empty();
    pause_ = std::clamp(2 * pause_, first_pause, longest_pause);
    if (first) {  // the caller of await_description() reports it, and may give up
        if (!ending.backtrace.empty())
            log(LogLevel::error, "plugin has crashed while it was loaded", {{"backtrace", ending.backtrace}});
        if (!std::exchange(answered_, true)) description_.set_value(ErrorText{failure()});
    }
    if (finished_ || first) return !finished_;
    std::vector<LogPair> pairs{{"err", failure()}, {"pause", go_duration(pause_)}, {"event", "plugin_crashed"}};
    if (!ending.backtrace.empty()) pairs.emplace_back("backtrace", ending.backtrace);
    log(LogLevel::error, "plugin has failed, and is started again", pairs);
    return true;
}

// ---- receiving

void Supervisor::take(Life& life, const Described& described) {
    if (channel_ >= 0) return life.end_for("described its library twice");
    const auto fault = described.error.empty() ? "" : "cannot load it: " + clean(described.error);
    if (descriptors()->empty()) {
        failure_.set(fault.empty() ? "" : "its process " + fault);
        if (fault.empty()) descriptors_.set(described.plugins);
    }
    if (!std::exchange(answered_, true)) description_.set_value(described);
    if (!fault.empty()) return life.end_for(fault);
    channel_ = life.process.channel();
    for (const auto& [number, guest] : guests_)
        if (guest.wanted) begin_create(number);
}

void Supervisor::take(Life& life, const Returned& returned) {
    const auto entry = calls_.extract(returned.call);
    if (entry.empty()) return life.end_for("answered a call that was not made");
    auto& open = *entry.mapped();
    open.returned = returned;
    ::eventfd_write(open.ended.get(), 1);
    const auto found = guests_.find(open.instance);
    if (found == guests_.end()) return;
    auto& guest = found->second;
    guest.services->server_free_at() = std::min(returned.server_free_at, SteadyTime::clock::now() + 1h);
    if (open.name == "judge" && returned.status != CONDUCTOR_TIMED_OUT) guest.suspect = false;
    if (open.name != "create") return;
    guest.created = returned.status >= 0;
    auto refusal =
        guest.created ? "" : "it cannot start: " + guest.services->clean(returned.error.substr(0, error_bound));
    if (guest.wanted && !guest.created && guest.refusal.empty() && returned.status != CONDUCTOR_BAD_CONFIG)
        log(LogLevel::warn, "plugin does not start, and is tried again",
            {{"instance", guest.services->name()}, {"err", refusal}});
    guest.refusal = std::move(refusal);
}

void Supervisor::take(Life&, const Linked& linked) {
    linked_.set(linked.files);
}

// Both go through the daemon's own services, because a damaged process cannot be trusted to keep their limits.
void Supervisor::take(Life&, const Logged& logged) {
    if (!guests_.contains(logged.instance)) return;
    const auto& services = *guests_.at(logged.instance).services;
    std::vector<conductor_pair> pairs;
    pairs.reserve(logged.pairs.size());
    for (const auto& [key, value] : logged.pairs) pairs.push_back({as_slice(key), as_slice(value)});
    service_of<conductor_log>(services, CONDUCTOR_LOG)
        .write(&services, logged.level, as_slice(logged.message), pairs.data(),
               static_cast<std::uint32_t>(pairs.size()));
}

void Supervisor::take(Life&, const Measured& measured) {
    if (!guests_.contains(measured.instance)) return;
    const auto& services = *guests_.at(measured.instance).services;
    const auto& table = service_of<conductor_metrics>(services, CONDUCTOR_METRICS);
    if (const auto* value = std::get_if<double>(&measured.value))
        table.gauge(&services, measured.name.c_str(), as_slice(measured.label_value), *value);
    else
        table.count(&services, measured.name.c_str(), as_slice(measured.label_value),
                    std::get<std::uint64_t>(measured.value));
}

// The host in the process reports a crash as it does in the daemon (crash_report.hpp).
void Supervisor::take_line(Life& life, std::string_view line) {
    const auto end_of_label = ", " + launch_.library->original.string() + ") ";
    const auto at = line.starts_with("conductord: plugin ") ? line.find(end_of_label) : line.npos;
    const auto report = at == line.npos ? std::string_view{} : line.substr(at + end_of_label.size());
    if (!report.empty()) {
        if (life.ending.how.empty()) life.ending.how = clean(report);
        return;
    }
    if (const auto begin = line.find(backtrace_start); begin != line.npos) {
        life.ending.backtrace = clean(line.substr(begin + backtrace_start.size()));
        return;
    }
    if (life.line_credit == 0) return;
    --life.line_credit;
    log(LogLevel::info, "output of a plugin", {{"text", clean(line)}});
}

std::string Supervisor::clean(std::string_view text) const {
    std::string out{text};
    for (const auto& [number, guest] : guests_) out = guest.services->clean(out);
    return sanitize_text(out);
}

void Supervisor::log(LogLevel level, std::string_view message, const std::vector<LogPair>& pairs) const {
    std::set<std::string> names;
    for (const auto& [number, guest] : guests_) names.insert(guest.services->name());
    if (!finished_) log_->write(level, text::join(names, ","), id_, message, pairs);
}

}  // namespace conductor::plugin::isolation
