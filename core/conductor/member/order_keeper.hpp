// Carries out the decisions of control::Orders (docs/design/overrides.md), and keeps them across restarts. A
// pause or an override takes effect at once, even if the disk fails, because it is needed in emergencies. The
// response comes when the order is on disk, or after a time limit. Pure.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/conductor/control/orders.hpp"
#include "core/conductor/member/ports.hpp"

namespace conductor::member {

/// The methods of ControlOperator: any thread. All others: core thread. None blocks.
class OrderKeeper final : public control::ControlOperator {
public:
    /// How long a response waits for the disk. The first limit applies to a plain pause and to a resume.
    static constexpr std::chrono::milliseconds pause_time_limit{40};
    static constexpr std::chrono::milliseconds override_time_limit{1000};
    /// A setting that is not saved by then is logged. No response waits longer.
    static constexpr auto slow_disk_limit = override_time_limit;

    /// The functions run on the core thread, and so must their callbacks.
    struct Dependencies {
        Clock& clock;
        control::ControlOperator& loop;
        SavedState& saved;
        std::function<control::OrderFacts()> facts;
        std::function<void(const control::Line&)> log;
        std::function<void(NodeQueries::StopConfirmed)> stop_node;
        std::function<void(std::function<void(bool overridden)>)> probe_node;
        std::function<void(const ServerId&)> transfer;
        std::function<void()> waived;  ///< the loop has accepted a waiver of the peer check
        /// True if a sole voter took the waiver. It does not lead yet, so the loop would refuse.
        std::function<bool()> sole_voter_waived{[] { return false; }};
        bool witness{false};
    };
    /// All references in `deps` outlive this object.
    OrderKeeper(Dependencies deps, control::OrderSettings settings)
        : deps_{std::move(deps)}, keep_pause_{settings.keep_pause}, orders_{settings} {}
    OrderKeeper(const OrderKeeper&) = delete;
    OrderKeeper& operator=(const OrderKeeper&) = delete;

    /// As in control::Orders.
    void restore(const control::SavedOrders& saved);
    void open();
    void block_stored();
    [[nodiscard]] const control::Orders& orders() const { return orders_; }

    void pause(std::string by, control::OperatorDone done) override;
    void pause_for(control::PauseOrder order, control::OperatorDone done) override;
    void resume_from(control::Ends ends, control::OperatorDone done) override;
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
    /// As Clock::after(), with the same exception.
    void after(Duration delay, std::function<void()> action);
    void await_disk(Request request, Instant since, const std::string& error);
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
    std::map<control::OperatorRequestId, Request> requests_;
    std::uint64_t last_request_{0};
    std::optional<Instant> tick_at_;
    std::shared_ptr<void> alive_{std::make_shared<bool>()};
};

}  // namespace conductor::member
