#include "core/daemon/control/control_runtime.hpp"

#include <boost/asio/post.hpp>
#include <random>
#include <utility>

#include "core/daemon/control/control_settings.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr std::chrono::seconds tick_period{1};

}  // namespace

ControlRuntime::ControlRuntime(const config::Settings& settings, Dependencies deps)
    : settings_{settings},
      deps_{std::move(deps)},
      core_loop_{deps_.core},
      probe_loop_{deps_.core},
      tick_loop_{deps_.core},
      log_{settings.log.compat, deps_.metrics, deps_.plugins.plans()},
      node_{make_node_port()},
      cluster_port_{self_, fetched_payload_},
      cluster_admin_{
          deps_.core,
          self_,
          settings.raft.transfer_timeout,
          {[this] { return peers_.view(); },
           [this](BlockHash hash, ClusterAdmin::PayloadDone done) { read_own_head(hash, std::move(done)); },
           [this] { return stranded(parts()); }}},
      control_loop_{
          policy_settings(settings, std::random_device{}(), deps_.chain),
          health_scheduler_settings(settings, deps_.plugins.plans()),
          {core_loop_, node_ ? static_cast<control::CallPort&>(*node_) : no_node_, cluster_port_, log_,
           deps_.plugins.checks(),
           [this](const control::Eligibility& eligibility) { cluster_port_.set_eligibility(eligibility); },
           deps_.request_exit, [this] { return leader_contact(); }}},
      peers_{deps_.core, settings, std::move(deps_.peers),
             [this](peer_status::View view) {
                 if (settings_.raft.fast_failover) cluster_port_.peers_seen(view, settings_.raft.lease_timeout);
                 control_loop_.peers_seen(std::move(view));
                 follower_.consider();
             }},
      // Half of the time that a polling member waits, which leaves the other half for the network.
      node_watch_{{clock_, node_queries_, control_loop_, [this] { return applied_chain(); },
                   deps_.save_unstored, [this] { follower_.consider(); }},
                  settings.peers.poll_timeout / 2},
      follower_{{clock_, node_queries_, node_watch_, log_, deps_.cluster, [this] { return applied_chain(); },
                 [this] { return peers_.view(); }, [this] { peers_.poll_now(); },
                 [this](const payload::Envelope& head, control::CommitDone done) {
                     raft_node_->reset_head(head, std::move(done));
                 }}},
      chain_{node_calls_, settings, std::move(deps_.chain)} {
    control_loop_.membership_changed(false);  // until the log has been read
    cluster_admin_.on_transfer([this](const ServerId& target) { history_.operator_transfer(target); });
    log_.on_line(
        [this](const control::Line& line) { history_.observe(line, control_loop_.policy().situation()); });
    if (auto* strategy = deps_.plugins.transfer())
        cluster_port_.set_strategy(*strategy, [this] { return peers_.view(); });
}

std::unique_ptr<NodePort> ControlRuntime::make_node_port() {
    auto* driver = deps_.plugins.driver();
    if (driver == nullptr) return nullptr;
    const auto stored_payload = [this](BlockNumber number, NodePort::JsonDone done) {
        if (raft_node_ == nullptr) return done(ErrorText{"the log is not open yet"});
        raft_node_->payload_json(number, std::move(done));
    };
    return std::make_unique<NodePort>(
        NodePort::Dependencies{core_loop_, *driver, fetched_payload_, stored_payload, deps_.worker});
}

control::StoredChain ControlRuntime::applied_chain() const {
    return raft_node_ == nullptr ? control::StoredChain{} : raft_node_->applied_chain();
}

// The head of a node that has dropped blocks is not the newest block of its execution client.
void ControlRuntime::read_own_head(BlockHash hash, ClusterAdmin::PayloadDone done) {
    if (const auto head = node_watch_.standing().node_head(); !node_ || (head && head->hash == hash))
        return node_queries_.read_payload(head.value_or(control::Head{}), std::move(done));
    node_->newest_payload(hash, settings_.node.timeout, std::move(done));
}

void ControlRuntime::listen_to(chain_log::Events& events) {
    events.elected = [this, log = std::move(events.elected)](Term term) {
        log(term);
        history_.elected(raft_node_->raft().elected_by_transfer());
        outage_.elected(raft_node_->raft().last().index);
        control_loop_.elected(term);
    };
    events.stepped_down = [this, log = std::move(events.stepped_down)](const consensus::SteppedDown& down) {
        log(down);
        history_.stepped_down(down.term, down.why);
        outage_.leader_known(core_loop_.now(), false);
        control_loop_.stepped_down(down.term);
    };
    // This member's own leadership is reported later, by `elected`. If it counted as a known leader now, the
    // loop would act as a follower and stop the sequencer that it found running after a restart.
    events.leader_changed = [this](const consensus::Sender& leader) {
        const bool own = leader.id == self_;
        const bool known = !leader.id.text().empty() && !own;
        if (!own) outage_.leader_known(core_loop_.now(), known);
        if (known) readiness_.reached_by_leader();
        history_.leader_changed(leader.id, leader_silence());
        control_loop_.leader_changed(known);
    };
    events.head_moved = [this, log = std::move(events.head_moved)](const payload::Envelope& head) {
        log(head);
        if (const auto newest = raft_node_ == nullptr ? std::nullopt : raft_node_->head_position())
            if (const auto took = outage_.head_moved(core_loop_.now(), newest->index))
                deps_.metrics.failover_time.observe(*took);
        control_loop_.head_moved({head.number, head.hash});
        node_watch_.stored_moved({head.number, head.hash});
    };
    events.applied = [this](Duration took) { deps_.metrics.apply_time.observe(took); };
    events.stored = [this](Duration took) { deps_.metrics.log_store_time.observe(took); };
    events.store_stats = [this](const storage::StoreStats& stats) {
        deps_.metrics.storage_free_bytes.set(stats.free_bytes);
        deps_.metrics.storage_log_bytes.set(stats.bytes_on_disk);
    };
    events.members_changed = [this] { update_members(); };
    events.offered = [this](bool rival) { node_watch_.offered(rival); };
    events.admits = std::bind_front(&control::ControlLoop::admits, &control_loop_);
    events.check_skip = std::bind_front(&NodeWatch::check_skip, &node_watch_);
}

void ControlRuntime::open(chain_log::ChainLog& raft_node, bool unstored) {
    raft_node_ = &raft_node;
    cluster_port_.open(raft_node);
    cluster_admin_.open(raft_node);
    node_watch_.open(unstored);
    tick();
    enable_loop_if_ready();
}

// The loop also waits for the store. A process that still holds the directory may be leading with the same
// node, and its sequencer must not be stopped.
void ControlRuntime::enable_loop_if_ready() {
    if (probe_succeeded_ && raft_node_ != nullptr) control_loop_.node_ready();
}

control::OrderFacts ControlRuntime::order_facts() const {
    const auto& node = node_watch_.standing();
    return control::order_facts(now(), std::chrono::floor<std::chrono::milliseconds>(wall_clock()),
                                control_loop_.policy().situation(), node.node_head(), node.stored_head(),
                                reminders_.publishes_unstored());
}

void ControlRuntime::restore_started_by_hand() {
    started_by_hand_ = true;
    control_loop_.started_by_hand();
}

void ControlRuntime::shut_down(std::function<void()> finished) {
    if (const auto line = control::Reminders::at_shutdown(control_loop_.policy().situation(),
                                                          settings_.values.flag("paused")))
        log_.write_log(*line);
    check_reminders();
    control_loop_.shut_down(std::move(finished));
}

std::optional<Instant> ControlRuntime::leader_contact() const {
    return raft_node_ == nullptr ? std::nullopt : raft_node_->leader_contact();
}

// Less than a lease is the usual gap between heartbeats, as in a transfer.
Duration ControlRuntime::leader_silence() const {
    const auto contact = leader_contact();
    const auto silence = contact ? core_loop_.now() - *contact : Duration::zero();
    return silence < settings_.raft.lease_timeout ? Duration::zero() : silence;
}

void ControlRuntime::tick() {
    if (stopping_) return;
    tick_loop_.wake_at(core_loop_.now() + tick_period, [this] { tick(); });
    save_history();
    if (raft_runs()) {
        const auto& policy = control_loop_.policy();
        const bool paced = policy.situation().sequencing() && !settings_.compat_go;
        raft_node_->set_proposal_interval(paced ? policy.block_watch().block_time() : std::nullopt);
        links_.check(raft_node_->membership().servers, readiness_.leader().id);
    }
    if (std::exchange(node_seen_lately_, false)) return check_reminders();
    node_watch_.look([this] { check_reminders(); });
}

// Not with each event, because the flush would compete with those of the election.
void ControlRuntime::save_history() {
    if (raft_node_ == nullptr) return;  // another process may own the directory
    if (auto text = history_.take_unsaved()) deps_.save_history(std::move(*text));
}

void ControlRuntime::check_reminders() {
    if (!raft_runs() || stopping_) return;
    const auto& situation = control_loop_.policy().situation();
    const auto& node = node_watch_.standing();
    const control::ReminderFacts facts{raft_node_->raft().term(), readiness_.leader().id, node.node_head(),
                                       node.stored_head(), readiness_.address_mismatch()};
    for (const auto& line : reminders_.check(core_loop_.now(), situation, facts)) log_.write_log(line);

    const bool by_hand = readiness_.listed().has_value() && !situation.hears_leader &&
                         situation.started_by == control::StartedBy::other &&
                         situation.active != control::Active::no;
    if (std::exchange(started_by_hand_, by_hand) != by_hand) deps_.save_started_by_hand(by_hand);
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
            if (outcome.method_missing)
                logging::warn(
                    "Warning: conductorEnabled method not found, please upgrade your op-node to the latest "
                    "version, continuing...");
            logging::info("starting health monitor");
            probe_succeeded_ = true;
            enable_loop_if_ready();
            logging::info("health monitor started");
            chain_.begin();
            done({});
        });
}

// Posted, because the caller is inside a Raft step, and membership() changes only when the step ends.
void ControlRuntime::update_members() {
    boost::asio::post(deps_.core, [this] {
        if (raft_node_ == nullptr || stopping_) return;
        control_loop_.membership_changed(readiness_.listed().has_value());
        peers_.set_members(raft_node_->membership());
        links_.check(raft_node_->membership().servers, readiness_.leader().id);
    });
}

void ControlRuntime::update_gauges() {
    const auto& policy = control_loop_.policy();
    const auto& situation = policy.situation();
    deps_.metrics.leader.set(situation.leads);
    deps_.metrics.healthy.set(situation.health.healthy);
    deps_.metrics.active.set(situation.sequencing());
    deps_.metrics.ready.set(!control_loop_.stopped() && readiness_.not_ready().empty());
    deps_.metrics.unstored_publishing.set(reminders_.publishes_unstored());
    deps_.metrics.stranded.set(stranded(parts()));
    deps_.metrics.paused.set(situation.paused);
    deps_.metrics.witness.set(settings_.witness);
    deps_.metrics.overridden.set(situation.overridden);
    deps_.metrics.start_wedged.set(policy.start_wedged(core_loop_.now()));
    deps_.metrics.show(peers_.rpc_gauges());
    const auto idle = outage_.sample(core_loop_.now(), situation.active == control::Active::no, peers_.view());
    deps_.metrics.time_without_sequencer.add({}, idle);
    if (!raft_runs()) return;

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
        if (contact.at != Instant::min()) peer.last_contact = core_loop_.now() - contact.at;
        if (contact.next) peer.next_index = contact.next->value();
        cluster.peers.push_back(std::move(peer));
    }
    deps_.metrics.show(cluster);
    update_chain_gauges();
}

void ControlRuntime::update_chain_gauges() {
    metrics::ChainGauges chain;
    if (const auto& head = raft_node_->head().head()) chain.fsm_head = head->number.value();
    if (const auto head = node_watch_.standing().node_head()) chain.el_head = head->number.value();
    deps_.plugins.gauges().show(core_loop_.now(), chain);
    deps_.metrics.show(chain);
}

boost::asio::awaitable<void> ControlRuntime::stop() {
    stopping_ = true;
    probe_.reset();
    tick_loop_.cancel_alarm();
    clock_.stop();
    if (probe_succeeded_) logging::info("stopping health monitor");
    co_await chain_.stop();
    co_await cluster_admin_.stop();
    save_history();
    co_await links_.stop();
    co_await peers_.stop();
    co_await node_queries_.stop();
    co_await node_calls_.stop();
    if (probe_succeeded_) logging::info("health monitor stopped");
}

}  // namespace conductor::daemon
