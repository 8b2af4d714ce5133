#include "twin_run.hpp"

#include <algorithm>

#include "conductor.hpp"
#include "scene.hpp"
#include "twin_procedures.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

namespace {

constexpr Duration founding_time = 10s;
constexpr Duration step = 100ms;
constexpr Duration for_good = 1h;
constexpr Duration traffic_moves_in = 500ms;
constexpr Duration pause_period = 20s;
// Between these times after the last fault, the run of the defaults ends once the chain is in step with the
// clock.
constexpr Duration shortest_aftermath = 20s;
constexpr Duration longest_aftermath = 50s;
constexpr Duration final_span = 12s;  // heavy blocks and pauses make the lag swing

class Performance {
public:
    Performance(World& world, const Script& script, const Decided& decided)
        : world_{world}, script_{script}, decided_{decided} {}

    Figures play() {
        found();
        auto& audience = world_.chains.front().audience;
        audience.longest_gap = {};
        Duration last = 10s;  // all backgrounds have spread by then
        for (const auto& fault : script_.faults) {
            run_until(last = fault.at);
            if (fault.lasts / 3ms % 2 == 0) await_import();
            world_.say("FAULT: " + to_text(fault));
            const auto by_role = std::ranges::find(hosts_, fault.on_leader ? &leader() : &standby());
            struck_.push_back(fault.host.value_or(by_role - hosts_.begin()));
            strike(fault, *hosts_.at(struck_.back()));
        }
        run_until(last + shortest_aftermath);
        auto least = Duration::max();
        while (elapsed() < last + longest_aftermath && !is_decided()) {
            run_until(elapsed() + step);
            const auto lag = audience.lag + (now() - audience.last_block_at);
            if (lag <= script_.slot_time && !decided_) return figures();
            if (elapsed() >= last + longest_aftermath - final_span) least = std::min(least, lag);
        }
        return figures(is_decided() ? Duration{} : least);
    }

private:
    [[nodiscard]] Figures figures(Duration lag = {}) const {
        const auto& audience = world_.chains.front().audience;
        const auto rivals =
            static_cast<std::size_t>(std::ranges::count_if(hosts_, &Node::offers_rival, &Host::node));
        return {audience.replaced,
                std::max(audience.longest_gap, now() - audience.last_block_at),
                lag,
                now() - audience.last_block_at > 25s,
                rivals > 0,
                script_.node == NodeKind::base ? rivals : 0,
                misplaced_,
                struck_,
                world_.chains.front().unpublished()};
    }
    [[nodiscard]] bool is_decided() const { return decided_ && decided_(figures()); }
    [[nodiscard]] Instant now() const { return world_.schedule.now(); }
    [[nodiscard]] Duration elapsed() const { return now() - begins_; }

    void found() {
        world_.slot_time = script_.slot_time;
        world_.follows_manual = true;
        if (std::ranges::count(script_.backgrounds, Backdrop::Kind::distance, &Backdrop::kind) > 0)
            world_.distance = 20ms;
        hosts_ = world_.add_cluster({"seq-1", "seq-2", "seq-3"}, script_.node);
        require(follow_runbook(hosts_) && now() < begins_, "command: the runbook fails");
        for (auto* host : hosts_) host->starts_paused = false;
        producer_ = hosts_.front();
        // Raft prefers one of two equal standbys. Which of them a background reaches is luck.
        if (world_.one_in(2)) std::swap(hosts_[1], hosts_[2]);
        world_.actors.sleep(begins_ - now());
        // The members compare their failing gates by name, and those gates have nothing to do with the signer.
        if (std::ranges::contains(script_.backgrounds, Backdrop::Kind::common_gate, &Backdrop::kind) ||
            std::ranges::any_of(script_.conditions, fails_a_gate))
            for (auto* host : hosts_) {
                host->has_signer_gate = true;
                host->conductor->reload_checks();
            }
        begin_conditions(script_.conditions, hosts_);
    }

    // By chance a fault would seldom meet the import of a block that is not published yet.
    void await_import() {
        const auto& node = producer_->node;
        const auto end = now() + script_.slot_time;
        while (node.imports_first && !node.imports_unpublished() && now() < end) world_.actors.sleep(10ms);
    }

    void run_until(Duration time) {
        while (elapsed() < time && !is_decided()) {
            world_.actors.sleep(std::min(step, time - elapsed()));
            for (auto* host : hosts_)
                if (host != producer_ && host->awake() && host->conductor->is_elected() &&
                    host->node.active()) {
                    producer_ = host;
                    produces_since_ = now();
                }
            for (std::size_t place = 0; place < hosts_.size(); ++place) set_backgrounds(place);
        }
    }

    [[nodiscard]] bool reaches(const Backdrop& background, std::size_t place) const {
        if (elapsed() < background.from || elapsed() >= background.until) return false;
        switch (background.spread) {
            case Spread::first_host:
                return place == 0;
            case Spread::other_hosts:
                return place != 0;
            case Spread::second_host:
                return place == 1;
            case Spread::with_the_sequencer:
                return hosts_[place] == producer_ && now() >= produces_since_ + traffic_moves_in;
            case Spread::host_by_host:
                return elapsed() >= background.from + static_cast<int>(place) * 2s;
            case Spread::all:
                break;
        }
        return true;
    }

    void set_backgrounds(std::size_t place) {
        using enum Backdrop::Kind;
        auto& node = hosts_[place]->node;
        for (auto* program : {&node.op_node, &node.engine})
            *program = {.standing_delay = program->standing_delay, .frozen_until = program->frozen_until};
        node.gate_fails = false;
        for (const auto& background : script_.backgrounds) {
            if (!reaches(background, place)) continue;
            auto& program = background.of_engine ? node.engine : node.op_node;
            const auto kind = background.kind;
            if (kind == slow_port) program.delay = std::max(program.delay, background.delay);
            if (kind == failing_port) program.errs = true;
            if (kind == hanging_port) program.delay = for_good;
            // With shorter blocks no node could keep up, and the lag would only show a run's luck.
            const bool slows_imports = background.slows_imports() && script_.slot_time >= 2s;
            if (kind == heavy_blocks && slows_imports) node.imports_late = node.imports_own_late = true;
            if (kind == heavy_blocks && !slows_imports) node.has_heavy_blocks = true;
            if (kind == pauses) freeze(node.op_node, 5s - (elapsed() - background.from) % pause_period);
            if (kind == no_peers) cut_off(node);
            if (kind == late_gossip) node.gossip_delay = 3 * script_.slot_time;
            if (kind == flapping_gate) node.gate_fails = true;
            if (kind == common_gate) node.custom_gate_fails = true;
        }
    }

    void freeze(Program& program, Duration time) const {
        program.frozen_until = std::max(program.frozen_until, now() + time);
    }

    static void cut_off(Node& node) {
        node.gossips = false;
        node.unhealthy = true;
    }

    // The manual has the supervisor kill kona-node when its conductor ends.
    static void kill_conductor(Host& host) {
        host.kill();
        if (host.node.kind == NodeKind::kona && host.node.up()) host.node.restart();
    }

    // Between a transfer and the successor's start, the last producer is a mere standby.
    [[nodiscard]] Host& leader() const {
        const auto elected = std::ranges::find_if(
            hosts_, [](const Host* host) { return host->awake() && host->conductor->is_elected(); });
        return producer_->node.active() || elected == hosts_.end() ? *producer_ : **elected;
    }

    [[nodiscard]] Host& standby() const {
        auto others = hosts_;
        std::erase(others, &leader());
        return any_of(others);
    }

    void strike(const Blow& fault, Host& host) {
        using enum Blow::Kind;
        auto& node = host.node;
        const auto kind = fault.kind;
        const auto lasts = fault.passes() ? fault.lasts : for_good;
        if (kind == conductor_restarted && host.conductor)
            world_.schedule.after(1s, [&host] {
                if (host.powered) host.start();
            });
        if (kind == conductor_killed || kind == conductor_restarted) kill_conductor(host);
        if (kind == conductor_frozen || kind == conductor_stalls) host.freeze(lasts);
        if (kind == node_killed) node.kill();
        if (kind == node_frozen || kind == node_stalls) freeze(node.op_node, lasts);
        if (kind == engine_killed) node.engine_down = true;
        if (kind == engine_frozen || kind == engine_stalls) freeze(node.engine, lasts);
        if (kind == host_killed) host.power_off();
        if (kind == builds_nothing) node.stalled = true;
        if (kind == peers_lost) cut_off(node);
        if (kind == slow_block) host.chain.slow_blocks[node.head().number.next().next()] = lasts;
        if (kind == engine_restarts) node.interrupt_engine(lasts, static_cast<std::size_t>(lasts / 1ms % 3));
        if (kind == slow_import) node.next_import_time = lasts;
        if (kind == dies_after_commit) node.dies_after_commit = true;
        if (kind == signer_down) node.lose_signer();
        if (kind == procedure) misplaced_ = !follow_procedure(fault.procedure, hosts_, host, standby());
        if (kind == transfer) call(host, "conductor_transferLeader", "[]");
        for (Duration wait{}; kind == refused_transfers && wait < lasts; wait += 1s)
            world_.schedule.after(wait, [&host] {
                call(host, "conductor_transferLeaderToServer", R"(["seq-4","10.0.0.4:50050"])");
            });
    }

    static void call(Host& host, const std::string& method, const std::string& params) {
        if (host.awake()) host.conductor->serve({method, params, "", "operator:1"}, [](const RpcAnswer&) {});
    }

    World& world_;
    const Script& script_;
    const Decided& decided_;
    const Instant begins_{now() + founding_time};
    Hosts hosts_;
    std::vector<std::size_t> struck_;
    Host* producer_{nullptr};  ///< the last leader whose node was active
    Instant produces_since_{};
    bool misplaced_{false};
};

}  // namespace

Figures play_script(World& world, const Script& script, const Decided& decided) {
    return Performance{world, script, decided}.play();
}

}  // namespace conductor::sim::hosts
