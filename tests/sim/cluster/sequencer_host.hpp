// One host: a simulated sequencer and the real control loop that starts and stops it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/conductor/control/control_loop.hpp"
#include "node.hpp"
#include "sequencer.hpp"

namespace conductor::sim {

class SequencerHost final : control::CoreLoop, control::ControlObserver, control::HealthCheck {
public:
    SequencerHost(Environment& env, Node& node);
    ~SequencerHost() override;
    SequencerHost(const SequencerHost&) = delete;
    SequencerHost& operator=(const SequencerHost&) = delete;

    /// The conductor's process has started, or has ended.
    void boot();
    void died();
    /// Builds and commits the next block, if the sequencer is active.
    void produce();
    void gossiped(const Sequencer::FullBlock& block) {
        if (sequencer.up && !sequencer.deaf) sequencer.take(block, env_.schedule.now());
    }
    void update_peers(peer_status::View view);
    /// Applies a membership change. Remaining members keep their status; new ones count as not yet polled.
    void update_members(peer_status::View members);
    void pause(bool on);
    void override_leader(bool on);
    void jump_wall_clock(Duration by) { wall_offset_ += by; }
    /// Faults of its RPC: no response, a stale response, or an invented one.
    enum class Lie : std::uint8_t { silence, stale, invention, none };
    void lie(Lie how, std::uint64_t salt);
    /// Fills in the status that a polling peer receives.
    void answer(peer_status::PeerEntry& row) const;

    Sequencer sequencer;
    /// Called when a block is published.
    std::function<void(const Sequencer::FullBlock&)> on_block = [](const auto&) {};

private:
    class NodeCalls;
    class ClusterCalls;
    void later(Duration wait, std::function<void()> work);
    [[nodiscard]] peer_status::Status status() const;
    void check_start() const;
    [[nodiscard]] std::optional<std::string> why_not_start(const peer_status::View& seen) const;
    void note_transfer();
    /// `min_start_block` is the value of min_start_block_ at the time of the call.
    control::Answer answer_of(const control::Task& task, BlockNumber min_start_block);
    control::Answer started(const BlockHash& head, BlockNumber min_start_block);
    void cluster_call(const control::Action& action, std::function<void(control::Answer)> done);
    void committed(const Sequencer::FullBlock& block, std::uint64_t asked, bool stored);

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

    Environment& env_;
    Node& node_;
    std::uint64_t epoch_{0};
    std::uint64_t alarm_{0};
    Duration wall_offset_{};
    bool overridden_{false};
    Lie lie_{Lie::none};
    std::uint64_t lie_salt_{0};
    peer_status::Status stale_status_;
    peer_status::View last_view_;           ///< the last one that was handed to the control loop
    peer_status::View seen_, seen_before_;  ///< as reported to the control loop since the last boot
    Instant seen_at_;
    std::deque<Instant> transfer_times_;  ///< successful transfers since the last published block
    BlockNumber block_at_last_transfer_;
    std::optional<Sequencer::FullBlock> fetched_;
    BlockNumber min_start_block_;  ///< the newest published block when leadership was confirmed
    std::optional<Sequencer::FullBlock> uncommitted_;  ///< a block that is not committed yet
    bool committing_{false};
    std::uint64_t commits_{0};
    std::unique_ptr<NodeCalls> node_port_;
    std::unique_ptr<ClusterCalls> cluster_port_;
    std::unique_ptr<control::ControlLoop> conductor_;
};

}  // namespace conductor::sim
