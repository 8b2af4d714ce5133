// Carries out the decisions of control::Orders (docs/design/overrides.md), and keeps them across restarts. A
// pause or an override takes effect at once, even if the disk fails, because it is needed in emergencies. The
// RPC call returns when the file is on disk, or after a time limit.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/conductor/control/orders.hpp"
#include "core/daemon/operator/override_record.hpp"
#include "core/lib/base/clock.hpp"
#include "core/lib/raft/storage/file.hpp"

namespace conductor::daemon {

struct SavedOverrides : control::SavedOrders {
    bool started_by_hand{false};
    std::vector<peer_status::SeenOverride> seen{};
    bool unstored{false};
};
/// The settings that the previous process saved; none if the directory does not exist.
[[nodiscard]] SavedOverrides read_overrides(storage::FileSystem& files, const std::string& directory);
/// The text that save_history() has stored; empty if there is none.
[[nodiscard]] std::string read_history(storage::FileSystem& files, const std::string& directory);

/// The methods of ControlOperator: any thread. All others: core thread. None blocks.
class PersistentOverrides final : public control::ControlOperator {
public:
    /// How long a response waits for the disk. The first limit also applies to a resume.
    static constexpr std::chrono::milliseconds pause_time_limit{40};
    static constexpr std::chrono::milliseconds override_time_limit{1000};

    /// The functions run on the core thread, and so must their callbacks.
    struct Dependencies {
        boost::asio::io_context& core;
        control::ControlOperator& loop;
        storage::FileSystem& files;
        std::string directory;  ///< the member's data directory
        std::function<control::OrderFacts()> facts;
        std::function<void(const control::Line&)> log;
        std::function<void(std::function<void(bool was_running, const std::string& error)>)> stop_node;
        std::function<void(std::function<void(bool overridden)>)> probe_node;
        std::function<void(const ServerId&)> transfer;
        std::function<void()> waived;  ///< the loop has accepted a waiver of the peer check
        /// True if a sole voter took the waiver. It does not lead yet, so the loop would refuse.
        std::function<bool()> sole_voter_waived{[] { return false; }};
        bool witness{false};
    };
    /// All references in `deps` outlive this object.
    PersistentOverrides(Dependencies deps, control::OrderSettings settings);
    /// Waits for the disk for at most `override_time_limit`.
    ~PersistentOverrides() override;
    PersistentOverrides(const PersistentOverrides&) = delete;
    PersistentOverrides& operator=(const PersistentOverrides&) = delete;

    /// As in control::Orders.
    void restore(const control::SavedOrders& saved);
    void open();
    [[nodiscard]] const control::Orders& orders() const { return orders_; }
    /// Saves whether the running sequencer was started by hand and not by this conductor.
    void save_started_by_hand(bool started);
    void save_seen_overrides(const std::vector<peer_status::SeenOverride>& seen);
    void save_history(std::string text);
    void save_unstored(bool unstored);

    void pause(std::string by, control::OperatorDone done) override;
    void pause_for(control::PauseOrder order, control::OperatorDone done) override;
    void resume(control::OperatorDone done) override;
    void override_leader(control::LeaderOverride request, control::OperatorDone done) override;
    void waive_peer_check(control::OperatorDone done) override;
    void stop(control::OperatorDone done) override { deps_.loop.stop(std::move(done)); }

private:
    struct Request {
        control::OperatorDone done;
        const char* name{""};
        Duration disk_limit{};  ///< zero: it does not wait for the disk
    };
    using Decide = std::function<control::Orders::Effects(control::OperatorRequestId)>;
    void submit(Request request, Decide decide);
    /// Runs `decide` in a later handler of the core thread, unless this object is destroyed by then.
    void later(std::function<control::Orders::Effects()> decide);
    void carry_out(const control::Orders::Effects& effects);
    void perform(const control::order::Save& save);
    void perform(const control::LeaderOverride& request);
    void perform(const control::order::PauseLoop& pause);
    void perform(const control::order::ResumeLoop& resume);
    void perform(const control::order::StopNode&);
    void perform(const control::order::ProbeNode& probe);
    void perform(const control::order::Transfer& transfer) const { deps_.transfer(transfer.target); }
    void perform(const control::Reply& reply);
    void perform(const control::Line& line) const { deps_.log(line); }

    Dependencies deps_;
    const bool keep_pause_;
    control::Orders orders_;
    std::shared_ptr<boost::asio::steady_timer> timer_;  // also tells handlers that this object exists
    std::shared_ptr<OverrideWriter> writer_;
    std::map<control::OperatorRequestId, Request> requests_;
    std::uint64_t last_request_{0};
};

}  // namespace conductor::daemon
