// The cluster's membership. The latest configuration applies as soon as it is in the log. A truncation restores
// the committed one. See docs/design/raft.md#membership-changes. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "core/raft/consensus/raft.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::consensus {

[[nodiscard]] const Server* find_server(const Configuration& configuration, const ServerId& id);
[[nodiscard]] bool is_voter(const Configuration& configuration, const ServerId& id);
[[nodiscard]] std::size_t count_voters(const Configuration& configuration);
[[nodiscard]] bool is_only_voter(const Configuration& configuration, const ServerId& id);

/// The error text of hashicorp/raft if the configuration is invalid.
[[nodiscard]] std::optional<std::string> fault_of(const Configuration& configuration);

/// Whether the configuration fits into the 64 KiB that the store allows for it in a snapshot.
[[nodiscard]] bool fits_a_snapshot(const Configuration& configuration);

/// Applies one change. The result may be invalid, and may equal `from`.
[[nodiscard]] Configuration changed(Configuration from, Change change, const ServerId& id,
                                    const std::string& address);

class Membership {
public:
    [[nodiscard]] const Configuration& latest() const noexcept { return latest_; }
    [[nodiscard]] LogIndex latest_index() const noexcept { return latest_index_; }
    [[nodiscard]] const Configuration& committed() const noexcept { return committed_; }
    [[nodiscard]] LogIndex committed_index() const noexcept { return committed_index_; }
    /// Whether any configuration was ever seen.
    [[nodiscard]] bool known() const noexcept { return latest_index_ != LogIndex{}; }

    void appended(const Configuration& configuration, LogIndex index);
    void truncated(LogIndex from);
    void committed_up_to(LogIndex commit);
    void restored(const Configuration& configuration, LogIndex index);

private:
    Configuration latest_;
    LogIndex latest_index_;
    Configuration committed_;
    LogIndex committed_index_;
};

}  // namespace conductor::consensus
