// Adds four reasons to `/readyz`: this conductor is in no cluster, its cluster has gone on without it, the
// cluster lists it under an address at which it is not reached, or its node no longer uses it. Setters run on
// the core thread, queries on any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/control/interfaces.hpp"

namespace conductor::member {

class Readiness final : public control::RaftView {
public:
    /// `cluster` outlives this object.
    Readiness(const control::RaftView& cluster, ServerId self) : cluster_{cluster}, self_{std::move(self)} {}

    /// Sets the advertised Raft address, as configured and as resolved.
    void advertise(std::string address, std::string resolved);
    /// Another member has contacted this one as leader. That proves that the listed address leads here, even if
    /// it is not the advertised one (a DNS name, NAT).
    void reached_by_leader() { reached_.store(true); }
    void set_node_lacks_conductor(bool lacks) { node_lacks_conductor_.store(lacks); }
    [[nodiscard]] bool node_lacks_conductor() const { return node_lacks_conductor_.load(); }
    /// Sets why this sole voter must not lead; empty if it may.
    void object(std::string reason);
    /// Sets what the member has yet to catch up with since its start; empty if nothing.
    void await(std::string missing);

    /// Why a rolling update must not take the next member down yet; empty if it may.
    [[nodiscard]] std::string not_caught_up() const;
    [[nodiscard]] std::string advertised() const;
    /// This member's address in the Raft configuration; empty if it is in no cluster.
    [[nodiscard]] std::optional<std::string> listed() const;
    /// `listed as A, advertises B`; empty if both are equal or a leader has reached this member.
    [[nodiscard]] std::string address_mismatch() const;
    /// The mismatch is the reason that not_ready() gives.
    [[nodiscard]] bool address_moved() const;

    [[nodiscard]] bool holds_lease() const override { return cluster_.holds_lease(); }
    [[nodiscard]] control::LeaderView leader() const override { return cluster_.leader(); }
    [[nodiscard]] control::MembershipView membership() const override { return cluster_.membership(); }
    [[nodiscard]] std::string not_ready() const override;

private:
    [[nodiscard]] std::string objection() const;

    const control::RaftView& cluster_;
    const ServerId self_;
    std::atomic<bool> reached_{false};
    std::atomic<bool> node_lacks_conductor_{false};
    mutable std::mutex mutex_;  // guards the members below
    std::string advertised_;
    std::string resolved_;
    std::string objection_;
    std::string missing_{"starting"};
};

}  // namespace conductor::member
