#include "core/daemon/control/control_runtime.hpp"

#include <random>
#include <utility>

#include "core/conductor/peer_status/status_json.hpp"
#include "core/daemon/control/control_settings.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/opstack/bindings/plugin_requests.hpp"

namespace conductor::daemon {

ControlRuntime::ControlRuntime(const config::Settings& settings, Dependencies deps)
    : settings_{settings},
      deps_{std::move(deps)},
      member_{
          member_settings(settings, deps_.version, std::random_device{}(), deps_.chain, deps_.plugins.plans()),
          {clock_, raft_, node_queries_, peers_, saved_, log_, deps_.plugins.checks(), deps_.request_exit,
           deps_.relays}} {
    peers_.fill(member_.table(), [this] { member_.peers_polled(); });
    if (auto* strategy = deps_.plugins.transfer())
        cluster_port_.set_strategy(*strategy, [this] { return member_.peers(); });
    member_.set_stall_limit(stall_limit(deps_.plugins.plan()));
    deps_.plugins.on_checks_changed([this] {
        member_.set_stall_limit(stall_limit(deps_.plugins.plan()));
        member_.replace_checks(deps_.plugins.plans(), deps_.plugins.checks());
    });
}

std::unique_ptr<NodePort> ControlRuntime::make_node_port() {
    auto* driver = deps_.plugins.driver();
    if (driver == nullptr) return nullptr;
    const auto stored_payload = [this](BlockNumber number, NodePort::JsonDone done) {
        if (raft_node_ == nullptr) return done(ErrorText{"the log is not open yet"});
        raft_node_->payload_json(number, std::move(done));
    };
    const auto replicated_head = [this] {
        return raft_node_ != nullptr ? raft_node_->head().head() : std::nullopt;
    };
    return std::make_unique<NodePort>(NodePort::Dependencies{clock_, *driver, fetched_payload_, stored_payload,
                                                             deps_.worker, replicated_head,
                                                             [this] { member_.node_commanded(); }});
}

void ControlRuntime::post_stored(BlockNumber number, std::function<void(control::Answer)> done) {
    if (!node_) return done(control::Failed{control::FailureKind::other, "a witness has no node"});
    if (member_.has_foreign_node())
        return done(control::Failed{control::FailureKind::other, "the node is on another chain"});
    node_->post_stored(number, settings_.node.timeout, std::move(done));
}

void ControlRuntime::read_stored(BlockNumber number, bool with_envelope,
                                 const std::function<void(plugin::StoredBlocks::Found)>& done) {
    if (stopping_ || !raft_node_->has_postable_blocks()) return done({});
    const auto hash = raft_node_->postable_hash(number);
    if (!hash) return done({CONDUCTOR_NOT_FOUND});
    if (!with_envelope) return done({CONDUCTOR_OK, *hash});
    raft_node_->payload_json(number, [hash, done](Result<std::string, ErrorText> json) {
        json ? done({CONDUCTOR_OK, *hash, std::move(*json)}) : done({});
    });
}

void ControlRuntime::exchange_reports(raft_node::RaftLinks& links) {
    peers_.open(links);
    links.serve_reports([this](const std::function<void(const std::string&)>& send) {
        if (stopping_) return;
        member_.own_status([this, send](peer_status::Status status) {
            status.rpc_address = rpc_address_;
            send(peer_status::status_json(status));
        });
    });
}

void ControlRuntime::listen_to(chain_log::Events& events) {
    events.elected = [this](Term term) {
        elected_at_ = raft_node_->raft().last().index;
        outage_.elected(*elected_at_);
        deps_.plugins.set_role(CONDUCTOR_LEADER);
        member_.elected(term);
    };
    events.stepped_down = [this, log = std::move(events.stepped_down)](const consensus::SteppedDown& down) {
        log(down);
        elected_at_.reset();
        outage_.leader_known(now(), false);
        deps_.plugins.set_role(CONDUCTOR_FOLLOWER);
        member_.stepped_down(down);
    };
    events.leader_changed = [this](const consensus::LeaderChanged& change) {
        const auto& leader = change.leader;
        if (leader.id != self_) outage_.leader_known(now(), !leader.id.empty());
        member_.leader_changed(change);
    };
    events.head_moved = [this, log = std::move(events.head_moved)](const payload::Envelope& head) {
        log(head);
        if (const auto newest = raft_node_ == nullptr ? std::nullopt : raft_node_->head_position()) {
            if (const auto took = outage_.head_moved(now(), newest->index))
                deps_.metrics.failover_time.observe(*took);
            member_.history().block_stored(elected_at_ && newest->index > *elected_at_);
        }
        outage_.block_stored(now(), head.number, head.timestamp_s);
        member_.head_moved(head);
    };
    events.members_changed = [this] {
        member_.members_changed();
        clock_.post([this] { check_links(); });
    };
    events.vote_waits = [this](const consensus::Sender& candidate) { member_.vote_requested(candidate); };
    events.vote_hold_changed = [this](consensus::VoteHold hold) { member_.vote_hold_changed(hold); };
    events.applied = [this](Duration took) { deps_.metrics.apply_time.observe(took); };
    events.stored = [this](Duration took) {
        deps_.metrics.log_store_time.observe(took);
        disk_.flushed(now(), took);
    };
    events.store_stats = [this](const storage::StoreStats& stats) {
        disk_.set_free_bytes(stats.free_bytes);
        if (stats.free_bytes) deps_.metrics.storage_free_bytes.set(*stats.free_bytes);
        deps_.metrics.storage_log_bytes.set(stats.bytes_on_disk);
    };
}

void ControlRuntime::open(chain_log::ChainLog& raft_node, raft_node::IdentityGuard& identity) {
    raft_node_ = &raft_node;
    deps_.plugins.stored_blocks().serve([this](BlockNumber number, bool with_envelope, const auto& done) {
        clock_.post([this, number, with_envelope, done] { read_stored(number, with_envelope, done); });
    });
    raft_.open(raft_node, &identity);
    identity.report_leaders([this](const consensus::Sender& leader) { member_.leader_called(leader); });
    cluster_admin_.open(raft_node);
    links_.check_own_address(settings_.consensus.addr, settings_.consensus.advertised);
    deps_.plugins.set_role(CONDUCTOR_FOLLOWER);
    member_.open();
    tick();
}

void ControlRuntime::tick() {
    if (stopping_) return;
    clock_.after(std::chrono::seconds{1}, [this] { tick(); });
    deps_.plugins.start_late_instances();
    if (raft_.runs()) check_links();
    member_.cannot_dial(links_.unreachable());
}

void ControlRuntime::check_links() {
    if (!stopping_) links_.check(raft_.membership().servers, raft_.leader().id);
}

void ControlRuntime::probe_node(std::function<void(std::string)> done) {
    if (!node_) return done({});
    node_->driver_opened();
    probe_.emplace(
        probe_loop_, settings_.node.timeout,
        [this](Duration limit, std::function<void(control::Answer)> answered) {
            node_->probe(limit, std::move(answered));
        },
        [this, done = std::move(done)](const NodeProbe::Outcome& outcome) {
            if (!outcome.error.empty()) return done("failed to initialize sequencer control: " + outcome.error);
            if (outcome.method_missing && opstack::drives_op_node(settings_))
                logging::warn(
                    "Warning: conductorEnabled method not found, please upgrade your op-node to the latest "
                    "version, continuing...");
            logging::info("starting health monitor");
            probe_succeeded_ = true;
            member_.node_confirmed();
            logging::info("health monitor started");
            done({});
        },
        [this] { return member_.loop().policy().protections().spares_polls; });
}

void ControlRuntime::update_gauges() {
    const auto& policy = member_.loop().policy();
    const auto& situation = policy.situation();
    auto& metrics = deps_.metrics;
    metrics.leader.set(situation.leads);
    metrics.healthy.set(situation.health.healthy);
    metrics.active.set(situation.sequencing());
    metrics.ready.set(!member_.loop().stopped() && member_.readiness().not_ready().empty());
    metrics.unstored_publishing.set(member_.publishes_unstored());
    metrics.stranded.set(member_.stranded());
    metrics.paused.set(situation.paused);
    metrics.witness.set(settings_.witness);
    metrics.overridden.set(situation.overridden);
    metrics.start_wedged.set(policy.start_wedged(now()));
    const auto others = member_.peers();
    std::vector<metrics::PeerRpc> reached;
    reached.reserve(others.rows.size());
    for (const auto& row : others.rows)
        reached.push_back(
            {row.member.id.text(), row.known, row.member.reach != peer_status::Reach::configured});
    metrics.show(reached);
    const auto node_head = member_.node().node_head();
    if (raft_.runs() && !raft_.membership().servers.empty())
        metrics.time_without_sequencer.add(
            {}, outage_.sample(now(), node_head ? node_head->number : BlockNumber{}));
    if (raft_.runs()) update_raft_gauges();
}

void ControlRuntime::update_raft_gauges() {
    const auto& raft = raft_node_->raft();
    metrics::RaftGauges cluster;
    cluster.term = raft.term().value();
    cluster.commit_index = raft.commit_index().value();
    cluster.applied_index = raft_node_->applied_index().value();
    cluster.cluster_version = raft.latest_configuration_index().value();
    for (const auto& server : raft.latest_configuration().servers)
        ++(server.suffrage == consensus::Suffrage::voter ? cluster.voters : cluster.non_voters);
    for (const auto& contact : raft.contacts()) {
        metrics::RaftPeer peer{contact.id.text(), std::nullopt, std::nullopt};
        if (contact.at != Instant::min()) peer.last_contact = clock_.now() - contact.at;
        if (contact.next) peer.next_index = contact.next->value();
        cluster.peers.push_back(std::move(peer));
    }
    deps_.metrics.show(cluster);

    metrics::ChainGauges chain;
    if (const auto& head = raft_node_->head().head()) chain.fsm_head = head->number.value();
    if (const auto head = member_.node().node_head()) chain.el_head = head->number.value();
    deps_.plugins.gauges().show(clock_.now(), chain);
    // The alerts would take the head of another chain for this chain's highest one.
    if (member_.has_foreign_node()) chain.el_head = chain.cl_head = std::nullopt;
    deps_.metrics.show(chain);
}

boost::asio::awaitable<void> ControlRuntime::stop() {
    deps_.plugins.stored_blocks().serve({});
    stopping_ = true;
    probe_.reset();
    member_.stop();
    if (probe_succeeded_) logging::info("stopping health monitor");
    co_await cluster_admin_.stop();
    co_await links_.stop();
    co_await peers_.stop();
    co_await node_queries_.stop();
    co_await node_calls_.stop();
    if (probe_succeeded_) logging::info("health monitor stopped");
}

}  // namespace conductor::daemon
