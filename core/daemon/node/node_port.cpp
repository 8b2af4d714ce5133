#include "core/daemon/node/node_port.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/conductor/payload/unknown_keys.hpp"
#include "core/lib/base/check.hpp"

namespace conductor::daemon {

using control::Answer;
using control::FailureKind;
using plugin::CallOutcome;

namespace {

FailureKind kind_of(conductor_status status) {
    switch (status) {
        case CONDUCTOR_BAD_CONFIG:
            return FailureKind::bad_config;
        case CONDUCTOR_UNSUPPORTED:
            return FailureKind::unsupported;
        case CONDUCTOR_TIMED_OUT:
        case CONDUCTOR_CANCELLED:
            return FailureKind::timed_out;
        case CONDUCTOR_UNREACHABLE:
            return FailureKind::unreachable;
        case CONDUCTOR_REMOTE_ERROR:
            return FailureKind::remote_error;
        case CONDUCTOR_REFUSED:
            return FailureKind::refused;
        case CONDUCTOR_NOT_FOUND:
            return FailureKind::not_found;
        default:
            return FailureKind::other;
    }
}

control::ActiveIs active_of(bool active) {
    return {active};
}

control::HeadIs head_of(const plugin::Block& block) {
    return {{block.number, block.hash}};
}

// Decodes the payload and verifies by computing its hash that it is `block`. After a hard fork that may be
// impossible. The block's keys show such a fork, and so does a replicated head with a hash of another rule. A
// refusal would then stop the chain, although the leader needs only the number, hash and parent to go on.
Result<payload::Envelope, ErrorText> checked_payload(const std::string& json, const peer_status::Head& block,
                                                     const std::optional<payload::Envelope>& replicated) {
    auto envelope = payload::envelope_from_json(json, {});
    if (!envelope) return ErrorText{envelope.error().message};
    if (const auto hash = payload::judge_block_hash(*envelope); !hash) {
        if (!replicated || payload::check_block_hash(*replicated)) return hash.error();
        envelope->unknown_keys = Bytes::copy_of(payload::untold_keys);
    } else if (*hash == payload::HashIs::right) {
        envelope->unknown_keys = {};  // engines show keys that are no part of a payload
    }
    if (envelope->number != block.number || envelope->hash != block.hash)
        return ErrorText{"the node returned block " + to_hex(envelope->hash) + ", expected " +
                         to_hex(block.hash)};
    return *envelope;
}

bool is_query(plugin::DriverUse use) {
    return static_cast<std::size_t>(use) < plugin::query_lanes;
}

// A node refuses a payload that is too large or damaged. Only its hash tells which, whatever the node's text
// is. If the hash cannot be checked, neither is known, and the post is repeated.
FailureKind cause_of_refusal(const std::string& json) {
    const auto envelope = payload::envelope_from_json(json, {});
    if (!envelope) return FailureKind::corrupt;
    const auto hash = payload::judge_block_hash(*envelope);
    if (!hash) return FailureKind::corrupt;
    return *hash == payload::HashIs::right ? FailureKind::refused : FailureKind::remote_error;
}

}  // namespace

control::Failed failure_of(const plugin::CallError& error) {
    switch (error.outcome) {
        case CallOutcome::finished:
            return {kind_of(error.status), error.text};
        case CallOutcome::late:
            return {FailureKind::timed_out, "context deadline exceeded"};
        case CallOutcome::busy:
            return {FailureKind::timed_out, "an earlier call to the driver still hangs"};
        case CallOutcome::stopped:
            return {FailureKind::other, "the driver is being stopped"};
        case CallOutcome::no_thread:
            break;
    }
    return {FailureKind::other, error.text};
}

NodePort::NodePort(Dependencies deps) : deps_{std::move(deps)}, driver_{deps_.driver} {}

template <class Callback>
auto NodePort::while_alive(Callback callback) {
    return [alive = std::weak_ptr{alive_}, callback = std::move(callback)](auto&& result) {
        if (!alive.expired()) callback(std::forward<decltype(result)>(result));
    };
}

template <class Convert>
auto NodePort::end_with(Convert convert) {
    return while_alive([this, convert](const auto& result) {
        ended(result ? Answer{convert(*result)} : Answer{failure_of(result.error())});
    });
}

void NodePort::make(const control::Action& action, Done done) {
    const bool reads = std::holds_alternative<control::AskActive>(action.task) ||
                       std::holds_alternative<control::AskHead>(action.task) ||
                       std::holds_alternative<control::AskBlock>(action.task);
    enqueue({Kind::call, action.call, [this, task = action.task] { perform(task); },
             deps_.core.now() + action.limit, std::move(done), reads});
}

void NodePort::probe(Duration limit, Done done) {
    const auto begin = [this] { driver_.conductor_enabled(time_left(), end_with(&active_of)); };
    enqueue({Kind::probe, control::Call{}, begin, deps_.core.now() + limit, std::move(done), true});
}

void NodePort::probe_again(Duration limit, Done done) {
    const auto begin = [this] { driver_.conductor_enabled(time_left(), end_with(&active_of)); };
    waiting_.push_back(
        {Kind::probe_again, control::Call{}, begin, deps_.core.now() + limit, std::move(done), true});
    begin_next();
}

void NodePort::payload_of(const peer_status::Head& block, Duration limit, PayloadDone done) {
    const auto answered = [this, done = std::move(done)](const Answer& answer) {
        if (const auto* failed = std::get_if<control::Failed>(&answer)) return done(ErrorText{failed->text});
        done(std::exchange(newest_payload_, {}));
    };
    enqueue(
        {Kind::newest, control::Call{}, [this, block] { fetch(block); }, deps_.core.now() + limit, answered});
}

void NodePort::post_stored(BlockNumber number, Duration limit, Done done) {
    if ((current_ && current_->kind == Kind::post) ||
        std::ranges::count(waiting_, Kind::post, &QueuedCall::kind) > 0)
        return done(control::Failed{FailureKind::other, "another block is being posted"});
    if (!opened_) return done(control::Failed{FailureKind::other, "the driver has not started yet"});
    enqueue({Kind::post, control::Call{}, [this, number] { post_payload(number); }, deps_.core.now() + limit,
             std::move(done)});
}

bool NodePort::take_turn(plugin::DriverTurn turn) {
    const auto until = deps_.core.now() + turn.limit;
    return place({std::move(turn), until});
}

void NodePort::driver_opened() {
    opened_ = true;
    for (auto& turn : std::exchange(early_, {}))
        (void)place(std::move(turn));  // the same limits have admitted it
}

// A stop is admitted even if many other calls wait.
bool NodePort::place(Turn turn) {
    const auto use = turn.call.use;
    const auto now = deps_.core.now();
    const auto limit = use == plugin::DriverUse::stop ? 2 * waiting_limit : waiting_limit;
    const auto lane = static_cast<std::size_t>(use);
    if (!opened_ || (is_query(use) && deps_.driver.concurrent_queries())) {
        auto& queue = opened_ ? lanes_.at(lane).waiting : early_;
        std::erase_if(queue, [now](const Turn& other) { return other.until <= now; });
        if (queue.size() >= limit) return false;
        queue.push_back(std::move(turn));
        if (opened_) begin_in_lane(lane);
        return true;
    }
    drop_expired_turns();
    const auto kind = is_query(use) ? Kind::query : Kind::command;
    if (std::cmp_greater_equal(std::ranges::count(waiting_, kind, &QueuedCall::kind), limit)) return false;
    queue_turn(turn);
    return true;
}

void NodePort::begin_in_lane(std::size_t lane) {
    auto& [waiting, running] = lanes_.at(lane);
    while (!running && !waiting.empty()) {
        const auto turn = std::move(waiting.front());
        waiting.pop_front();
        const auto left = turn.until - deps_.core.now();
        if (left <= Duration::zero()) continue;
        running = true;
        plugin::SequencerDriver driver{deps_.driver, lane};
        turn.call.begin(driver, left, [this, lane, alive = std::weak_ptr{alive_}](bool) {
            if (alive.expired()) return false;
            lanes_.at(lane).running = false;
            begin_in_lane(lane);
            return true;
        });
    }
}

void NodePort::queue_turn(const Turn& turn) {
    const bool query = is_query(turn.call.use);
    const auto begin = [this, turn, query] {
        plugin::QueryLane lane;
        if (query) lane = static_cast<std::size_t>(turn.call.use);
        plugin::SequencerDriver driver{deps_.driver, lane};
        turn.call.begin(driver, time_left(), [this, turn, alive = std::weak_ptr{alive_}](bool succeeded) {
            if (alive.expired()) return false;
            if (turn.call.use == plugin::DriverUse::command) deps_.commanded();
            const bool repeat = interrupted_ && !succeeded;
            ended(control::Done{});
            if (repeat) queue_turn(turn);
            return !repeat;
        });
    };
    waiting_.push_back({query ? Kind::query : Kind::command, control::Call{}, begin, turn.until, {}, query});
    if (turn.call.use == plugin::DriverUse::stop) {
        go_before([](const QueuedCall& other) { return other.reads; });
    } else if (!query) {
        go_before_queries();
    }
    begin_next();
}

void NodePort::enqueue(QueuedCall queued) {
    const auto same_kind = [&](const QueuedCall& other) {
        return !other.abandoned && other.kind == queued.kind && queued.kind != Kind::newest;
    };
    CONDUCTOR_CHECK(!(current_ && same_kind(*current_)) && std::ranges::none_of(waiting_, same_kind));
    waiting_.push_back(std::move(queued));
    go_before_queries();
    begin_next();
}

// Calls that change the node keep their order, so that a stop never overtakes the start that it must undo.
void NodePort::go_before(bool (*yields)(const QueuedCall&)) {
    std::ranges::stable_partition(waiting_, std::not_fn(yields));
    if (!current_ || !yields(*current_)) return;
    interrupted_ = true;
    deps_.driver.cancel();
}

void NodePort::go_before_queries() {
    go_before(
        [](const QueuedCall& other) { return other.kind == Kind::query || other.kind == Kind::probe_again; });
}

// Their callers have given up. A start must not happen after its caller was told that it timed out.
void NodePort::drop_expired_turns() {
    std::erase_if(waiting_, [now = deps_.core.now()](const QueuedCall& queued) {
        return (queued.kind == Kind::query || queued.kind == Kind::command) && queued.until <= now;
    });
}

void NodePort::begin_next() {
    // No caller abandons an operator's post, and its read of the log may hang.
    if (current_ && current_->kind == Kind::post && reading_ && current_->until <= deps_.core.now())
        return ended(control::Failed{FailureKind::timed_out, "context deadline exceeded"});
    if (current_) return;
    drop_expired_turns();
    if (waiting_.empty()) return;
    current_ = std::move(waiting_.front());
    waiting_.pop_front();
    const auto begin = std::move(current_->begin);  // the call may end at once, which resets `current_`
    begin();
}

void NodePort::abandon(control::Call call) {
    const auto is_it = [&](const QueuedCall& queued) {
        return queued.kind == Kind::call && queued.call == call;
    };
    std::erase_if(waiting_, is_it);
    if (!current_ || !is_it(*current_)) return;
    current_->abandoned = true;
    // The log read may hang indefinitely. The driver is not in use, so the next call can start now.
    if (reading_) return ended(control::Failed{});
    deps_.driver.cancel();
}

Duration NodePort::time_left() const {
    return std::max(current_->until - deps_.core.now(), Duration{std::chrono::milliseconds{1}});
}

void NodePort::perform(const control::Task& task) {
    if (std::holds_alternative<control::AskActive>(task))
        return driver_.active(time_left(), end_with(&active_of));
    if (std::holds_alternative<control::AskHead>(task))
        return driver_.unsafe_head(time_left(), end_with(&head_of));
    if (const auto* query = std::get_if<control::AskBlock>(&task))
        return driver_.block_at(query->number, time_left(), end_with(&head_of));
    if (const auto* post = std::get_if<control::PostPayload>(&task)) return post_payload(post->number);
    if (const auto* wanted = std::get_if<control::FetchPayload>(&task)) return fetch(wanted->block);
    if (const auto* start = std::get_if<control::StartSequencer>(&task))
        return driver_.start(start->head, time_left(), end_with(std::identity{}));
    CONDUCTOR_CHECK(std::holds_alternative<control::StopSequencer>(task));  // all other tasks go to Raft
    driver_.stop(time_left(), end_with(std::identity{}));
}

void NodePort::fetch(const peer_status::Head& block) {
    driver_.payload_at(block.number, time_left(),
                       while_alive([this, block](auto json) { fetched(std::move(json), block); }));
}

void NodePort::fetched(Result<std::string, plugin::CallError> json, peer_status::Head block) {
    if (!json) return ended(failure_of(json.error()));
    if (current_->abandoned) return ended(control::Failed{});
    const auto keep = while_alive([this](const Result<payload::Envelope, ErrorText>& payload) {
        if (!payload) return ended(control::Failed{FailureKind::other, payload.error().text});
        if (current_->kind == Kind::newest) {
            newest_payload_ = *payload;
        } else if (!current_->abandoned) {
            deps_.fetched_payload.put(*payload);
        }
        ended(control::Done{});
    });
    deps_.worker(
        [&core = deps_.core, keep, json = std::move(*json), block, replicated = deps_.replicated_head()] {
            core.post([keep, payload = checked_payload(json, block, replicated)] { keep(payload); });
        });
}

void NodePort::post_payload(BlockNumber number) {
    reading_ = true;
    const auto post = [this, read = ++reads_](const Result<std::string, ErrorText>& json) {
        if (!reading_ || reads_ != read) return;
        reading_ = false;
        if (!json) return ended(control::Failed{FailureKind::other, json.error().text});
        const auto kept = std::make_shared<const std::string>(*json);
        driver_.post_payload(*kept, time_left(),
                             while_alive([this, kept](const auto& result) { posted(result, kept); }));
    };
    deps_.stored_payload(number, while_alive(post));
}

void NodePort::posted(const Result<control::Done, plugin::CallError>& result,
                      std::shared_ptr<const std::string> json) {
    if (result) return ended(control::Done{result->already, result->head, json->size()});
    const auto failed = failure_of(result.error());
    if (failed.kind != FailureKind::refused || current_->abandoned) return ended(failed);
    reading_ = true;
    const auto judged = while_alive([this, failed, read = ++reads_](FailureKind cause) {
        if (reading_ && reads_ == read) ended(control::Failed{cause, failed.text});
    });
    deps_.worker([&core = deps_.core, judged, json = std::move(json)] {
        core.post([judged, cause = cause_of_refusal(*json)] { judged(cause); });
    });
}

void NodePort::ended(Answer answer) {
    CONDUCTOR_CHECK(current_.has_value());
    const auto finished = std::move(*current_);
    current_.reset();
    reading_ = interrupted_ = false;
    begin_next();
    if (!finished.abandoned && finished.done) finished.done(std::move(answer));
}

}  // namespace conductor::daemon
