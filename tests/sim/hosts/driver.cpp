#include "driver.hpp"

#include "core/lib/base/hex.hpp"

namespace conductor::sim::hosts {

namespace {

constexpr Duration node_latency = std::chrono::microseconds{500};

const control::Failed no_connection{control::FailureKind::unreachable, "connection refused"};
const control::Failed no_response{control::FailureKind::timed_out, "context deadline exceeded"};
constexpr const char* engine_syncs =
    "the execution client is syncing from its peers; wait until it has caught up";

bool goes_to_engine(const control::Task& task) {
    return std::holds_alternative<control::AskHead>(task) || std::holds_alternative<control::AskBlock>(task) ||
           std::holds_alternative<control::FetchPayload>(task);
}

peer_status::ChainIdentity identity_of(const Node& node) {
    return {.chain_id = node.chain().id, .block_zero = to_hex(node.chain().genesis().hash)};
}

const Block& reported_head(const Node& node) {
    if (node.engine_syncs) return node.chain().genesis();
    return node.engine_shows != nullptr && !node.tells_own_head ? *node.engine_shows : node.newest();
}

}  // namespace

Duration Driver::time_of_call(const Program& program) const {
    const auto frozen_for = std::max(program.frozen_until - process_.world.schedule.now(), Duration::zero());
    return node_latency +
           (node_.up() ? frozen_for + std::max(program.delay, program.standing_delay) : Duration{});
}

// The daemon has one thread for the node's status and its facts, and the wait for it counts against the limit.
void Driver::call_for_status(const std::function<void(const Failure&)>& then) {
    const auto now = process_.world.schedule.now();
    const auto limit = settings_.node.timeout;
    auto program = node_.op_node;
    program.delay = std::max(program.delay, program.standing_delay);
    if (program.delay > Duration::zero()) {
        program.delay += std::max(status_thread_free_at_ - now, Duration::zero());
        status_thread_free_at_ = now + std::min(time_of_call(program), limit);
    }
    call(program, limit, then);
}

void Driver::call(const Program& program, Duration limit, const std::function<void(const Failure&)>& then) {
    const auto takes = time_of_call(program);
    Failure failure;
    if (program.errs && node_.up()) failure = {control::FailureKind::remote_error, "HTTP status 429"};
    if (takes > limit) failure = no_response;
    process_.later(std::min(takes, limit), [then, failure] { then(failure); });
}

void Driver::ask(const control::Task& task, const TakeAnswer& done) {
    auto program = goes_to_engine(task) ? engine_.engine : node_.op_node;
    if (std::holds_alternative<control::PostPayload>(task)) program.delay += node_.import_time;
    const auto until = process_.world.schedule.now() + settings_.node.timeout;
    call(program, settings_.node.timeout, [this, task, until, done](const Failure& failure) {
        failure ? done(*failure) : finish(task, until, done);
    });
}

void Driver::finish(const control::Task& task, Instant until, const TakeAnswer& done) {
    if (process_.world.schedule.now() > until) return done(no_response);
    const bool changes = std::holds_alternative<control::StartSequencer>(task) ||
                         std::holds_alternative<control::StopSequencer>(task);
    const bool stops = std::holds_alternative<control::StopSequencer>(task);
    const bool posts = std::holds_alternative<control::PostPayload>(task);
    if ((changes && node_.committing()) || (stops && node_.holds_stop()) ||
        (posts && node_.imports_unpublished()))
        return process_.later(10 * node_latency, [this, task, until, done] { finish(task, until, done); });
    const auto result = answer(task);
    const auto* failed = std::get_if<control::Failed>(&result);
    const bool hangs = failed != nullptr && failed->kind == control::FailureKind::timed_out;
    process_.later(hangs ? settings_.node.timeout : node_latency, [done, result] { done(result); });
}

control::Answer Driver::answer(const control::Task& task) {
    using control::FailureKind;
    const auto& host = process_.host;
    if (host.witness && std::holds_alternative<control::AskActive>(task)) return control::ActiveIs{false};
    if (!(goes_to_engine(task) ? engine_ : node_).up()) return no_connection;
    if (std::holds_alternative<control::AskActive>(task)) return control::ActiveIs{node_.active()};
    if (!goes_to_engine(task) && &node_.chain() != &host.chain) ++node_.commands_of_strangers;
    if (engine_.engine_down && goes_to_engine(task)) return no_connection;
    if (std::holds_alternative<control::AskHead>(task)) return control::HeadIs{reported_head(engine_).head()};
    if (std::holds_alternative<control::StopSequencer>(task)) {
        if (node_.active()) process_.world.judge_of(node_.host()).sequencer_stopped(node_.host(), host);
        return node_.stop();
    }
    if (const auto* start = std::get_if<control::StartSequencer>(&task)) return node_.start(start->head);
    if (const auto* wanted = std::get_if<control::AskBlock>(&task)) {
        if (const auto* block = engine_.shown_at(wanted->number)) return control::HeadIs{block->head()};
    } else if (const auto* fetch = std::get_if<control::FetchPayload>(&task)) {
        log_.fetched = engine_.at(fetch->block.number);
        if (log_.fetched != nullptr && log_.fetched->hash == fetch->block.hash) return control::Done{};
    } else {
        if (node_.engine_syncs) return control::Failed{FailureKind::remote_error, engine_syncs};
        if (std::exchange(node_.above_engine, false))
            return control::Failed{FailureKind::remote_error, "op-node must reset first"};
        const auto number = std::get<control::PostPayload>(task).number;
        auto stored = log_.state().head_position();
        if (!stored || stored->number != number) stored = log_.state().former_head(number);
        if (!stored && log_.leader().id.empty()) stored = log_.unapplied_block(number);
        if (!stored) return control::Failed{FailureKind::other, "the payload is not in the log"};
        if (const auto* block = host.chain.find(stored->hash)) node_.insert(*block);
        return control::Done{};
    }
    return control::Failed{FailureKind::not_found, "not found"};
}

void Driver::read_head(HeadDone done) {
    call(engine_.engine, settings_.node.timeout, [this, done = std::move(done)](const Failure& failure) {
        if (failure || !engine_.up() || engine_.engine_down) return done(failure.value_or(no_connection));
        done(control::Link{reported_head(engine_).head(), reported_head(engine_).parent});
    });
}

bool Driver::has_dropped_blocks() const {
    if (&node_.head() != &node_.newest()) return true;
    if (!node_.engine_rewinds || !node_.gives_evidence) return false;
    const auto chain = log_.state().applied_chain();
    const auto hash = chain.head ? chain.hash_at(node_.head().number.next()) : std::nullopt;
    const auto* next = hash ? process_.host.chain.find(*hash) : nullptr;
    return next != nullptr && next->parent == node_.head().hash && next->orphaned && !node_.head().orphaned;
}

void Driver::read_evidence(const control::Link& newest, EvidenceDone done) {
    call_for_status([this, newest, done = std::move(done)](const Failure& failure) {
        if (failure || !node_.up()) return done(failure.value_or(no_connection));
        if (node_.engine_syncs) return done(control::Failed{control::FailureKind::bad_config, engine_syncs});
        if (node_.headless) return done(control::Failed{control::FailureKind::remote_error, "no head"});
        member::Evidence evidence{.of_protocol = node_.gives_evidence};
        if (has_dropped_blocks() && node_.newest().head() == newest.block)
            evidence.own_head = node_.head().head();
        if (node_.gives_evidence && node_.safe_head().number <= newest.block.number)
            evidence.settled = node_.safe_head().head();
        done(evidence);
    });
}

void Driver::read_payload(const control::Head& block, PayloadDone done) {
    process_.later(node_latency, [this, block, done = std::move(done)] {
        const auto* found = engine_.tells_own_head ? engine_.at(block.number) : engine_.shown_at(block.number);
        if (!engine_.up() || found == nullptr || found->hash != block.hash) return done(ErrorText{"not found"});
        done(static_cast<const payload::Envelope&>(*found));
    });
}

// op-conductor does not spare the commits of Base's node, so neither does the twin that stands for it.
void Driver::read_traits(TraitsDone done) {
    process_.later(node_latency, [this, done = std::move(done)] {
        if (!node_.gives_evidence) return done(control::Failed{control::FailureKind::unsupported, {}});
        if (node_.kind == NodeKind::op_node) return done(control::NodeTraits{.name = "op-node"});
        if (node_.kind == NodeKind::kona)
            return done(control::NodeTraits{.name = "kona-node", .refusal_harms = true});
        done(control::NodeTraits{.name = "base-consensus",
                                 .refusal_harms = !(process_.world.follows_manual && settings_.compat_go),
                                 .polling_disturbs = true,
                                 .override_futile = true});
    });
}

void Driver::read_chain(ChainDone done) {
    call_for_status([this, done = std::move(done)](const Failure& failure) {
        member::ChainAnswer answer{.profile = {.chain_id = process_.host.profile}};
        if (failure || !node_.up()) return done(answer);
        auto& world = process_.world;
        chain_facts_ = {{"chain_id", node_.chain().id}, {"forks.jovian", "0"}};
        if (const auto fork_at = process_.host.chain.fork_at; fork_at && !node_.lacks_fork) {
            const auto in_ms = (*fork_at - world.schedule.now()) / std::chrono::milliseconds{1};
            chain_facts_["forks.karst"] = std::to_string((world.unix_ms() + in_ms + 500) / 1000);
        }
        const auto peer_id = [](const Host& of) { return "16Uiu2-" + of.ip; };
        answer.chain = identity_of(node_);
        if (engine_.up() && !engine_.engine_down) answer.engine = identity_of(engine_);
        answer.gossip.own_id = peer_id(process_.host);
        if (node_.lists_peers) answer.gossip.timeout = keepalive_time;
        for (const auto& other : world.hosts)
            if (node_.lists(other)) answer.gossip.connected.push_back(peer_id(other));
        if (node_.gossips && !node_.is_split_off()) answer.gossip.connected.emplace_back("16Uiu2-verifier");
        done(answer);
    });
}

void Driver::read_conductor_flag(TakeAnswer done) {
    call(node_.op_node, settings_.node.timeout, [this, done = std::move(done)](const Failure& failure) {
        if (failure) return done(*failure);
        if (!node_.up()) return done(control::Failed{control::FailureKind::unreachable, "connection refused"});
        done(control::ActiveIs{node_.uses_conductor});
    });
}

void Driver::confirm_stop(StopConfirmed done) {
    ask(control::StopSequencer{}, [this, done = std::move(done)](const control::Answer& result) {
        if (const auto* stopped = std::get_if<control::Done>(&result)) return done(!stopped->already, {});
        const bool confirmed = node_.up() && !node_.active();
        done(confirmed, confirmed ? "" : std::get<control::Failed>(result).text);
    });
}

void Driver::probe_override(std::function<void(bool)> done) {
    if (node_.kind != NodeKind::op_node) return done(false);
    ++probes_;
    ask(control::StartSequencer{}, [this, done = std::move(done)](const control::Answer& result) {
        --probes_;
        const auto* failed = std::get_if<control::Failed>(&result);
        done(failed != nullptr && (failed->kind != control::FailureKind::remote_error ||
                                   failed->text.starts_with("block hash does not match")));
    });
}

void Driver::judge(Duration /*limit*/, std::function<void(std::optional<control::Finding>)> done) {
    const auto limit = settings_.values.duration("healthcheck.timeout");
    call(node_.op_node, limit, [this, done = std::move(done)](const Failure& failure) {
        using control::FaultClass;
        const auto fails = [&](FaultClass fault) {
            done(control::Finding{control::CheckStatus::unhealthy, fault, {}, {}});
        };
        if (!process_.host.witness) {
            if (failure || !node_.up()) return fails(FaultClass::node_down);
            if (node_.unhealthy || node_.gate_fails) return fails(FaultClass::hard);
            if (node_.looks_stale ||
                process_.world.schedule.now() - node_.head().built > settings_.health.unsafe_interval)
                return fails(FaultClass::stale);
            if (node_.builder_down) return fails(FaultClass::builder_partial);
            if (node_.lacks_l1) return done(control::Finding{control::CheckStatus::degraded, {}, {}, {}});
        }
        done(control::Finding{control::CheckStatus::healthy, {}, {}, {}});
    });
}

}  // namespace conductor::sim::hosts
