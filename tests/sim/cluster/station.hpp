// One host: a simulated sequencer and the real control loop that starts and stops it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/control/control_loop.hpp"
#include "node.hpp"
#include "sequencer.hpp"

namespace conductor::sim {

class Station final : control::CoreLoop, control::ControlObserver, control::HealthCheck {
public:
    Station(NodeHost& world, Node& node);
    ~Station() override;
    Station(const Station&) = delete;
    Station& operator=(const Station&) = delete;

    /// The process beside the sequencer has started, or ended.
    void boot();
    void died();
    /// One more block, if the sequencer is active.
    void produce();
    void gossiped(const Sequencer::Known& block) {
        if (sequencer.up && !sequencer.deaf) sequencer.take(block, world_.schedule.now());
    }
    /// L1 ends every branch but the cluster's, as far as its blocks came to this sequencer.
    void derive();
    void see(peer_status::View view);
    /// Applies a membership change. Remaining members keep their status; new ones count as not yet polled.
    void meet(peer_status::View members);
    void pause(bool on);
    void override_leader(bool on);
    void jump_wall_clock(Duration by) { wall_ahead_ += by; }
    /// Faults of its RPC: no response, a stale response, or an invented one.
    enum class Lie : std::uint8_t { silence, old_news, invention, none };
    void lie(Lie how, std::uint64_t salt);
    /// Fills in the status that a polling peer receives.
    void answer(peer_status::PeerEntry& row) const;

    Sequencer sequencer;
    /// Called when a block is published.
    std::function<void(const Sequencer::Known&)> on_block = [](const auto&) {};

private:
    class NodeCalls;
    class GroupCalls;
    void later(Duration wait, std::function<void()> work);
    [[nodiscard]] peer_status::Status status() const;
    void check_start() const;
    [[nodiscard]] std::optional<std::string> why_not_start(const peer_status::View& seen) const;
    void note_transfer();
    /// `floor` is the value of floor_ at the time of the call.
    control::Answer answer_of(const control::Task& task, BlockNumber floor);
    control::Answer started(const BlockHash& head, BlockNumber floor);
    void group_call(const control::Action& action, std::function<void(control::Answer)> done);
    void committed(const Sequencer::Known& block, std::uint64_t asked, bool stored);

    // CoreLoop
    [[nodiscard]] Instant now() const override;
    [[nodiscard]] std::chrono::nanoseconds wall() const override;
    void post(std::function<void()> work) override { later({}, std::move(work)); }
    void wake_at(Instant when, std::function<void()> work) override;
    void cancel_alarm() override { ++alarm_; }
    // Observer
    void write_log(const control::Line& line) override;
    void count(const control::Count&) override {}
    void round_ended(const control::HealthStatus&) override {}
    // HealthCheck
    void judge(Duration limit, std::function<void(std::optional<control::Finding>)> done) override;

    NodeHost& world_;
    Node& node_;
    std::uint64_t epoch_{0};
    std::uint64_t alarm_{0};
    Duration wall_ahead_{};
    bool overridden_{false};
    Lie lie_{Lie::none};
    std::uint64_t lie_salt_{0};
    peer_status::Status old_news_;
    peer_status::View told_;                ///< the last one that was handed to the control loop
    peer_status::View seen_, seen_before_;  ///< as reported to the control loop since the last boot
    Instant seen_at_;
    std::deque<Instant> handed_over_;  ///< successful transfers since the last published block
    BlockNumber out_then_;
    std::optional<Sequencer::Known> fetched_;
    BlockNumber floor_;                      ///< the newest published block when leadership was confirmed
    std::optional<Sequencer::Known> drawn_;  ///< a block that is not committed yet
    bool committing_{false};
    std::uint64_t commits_{0};
    std::unique_ptr<NodeCalls> node_port_;
    std::unique_ptr<GroupCalls> group_port_;
    std::unique_ptr<control::ControlLoop> conductor_;
};

}  // namespace conductor::sim
