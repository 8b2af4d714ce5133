// Polls the other conductors, keeps their responses in a table, and logs changes. Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>
#include <vector>

#include "core/conductor/config/settings.hpp"
#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/metrics/gauge_values.hpp"
#include "core/conductor/peer_status/poller.hpp"
#include "core/daemon/cluster/allow_check.hpp"

namespace conductor::daemon {

/// Parses `peers.rpc` and reads its token files. The error names the entry. A bad entry fails the start,
/// because a member that is never polled would look like a dead one.
[[nodiscard]] Result<peer_status::AddressBook, ErrorText> address_book(const config::Settings& settings);

class PeerWatch {
public:
    /// `on_view` receives the table after each round, and at once after a change of membership.
    PeerWatch(boost::asio::io_context& core, const config::Settings& settings, peer_status::AddressBook book,
              std::function<void(peer_status::View)> on_view);

    void set_members(const control::MembershipView& membership);
    void poll_now() { poller_.set_contacts(contacts_); }
    void set_cluster(std::string id) { table_.set_cluster(std::move(id)); }
    [[nodiscard]] peer_status::View view() const;
    [[nodiscard]] std::vector<metrics::PeerRpc> rpc_gauges() const;
    [[nodiscard]] const peer_status::AddressBook& book() const { return book_; }
    /// The URL at which member `id` is polled, without credentials and query; empty if there is none.
    [[nodiscard]] std::string rpc_url(const ServerId& id) const;
    [[nodiscard]] const peer_status::Table& table() const { return table_; }
    using Seen = std::vector<peer_status::SeenOverride>;
    /// Restores the overrides that an earlier process has seen. `save` receives them after each change.
    void keep_overrides(const Seen& saved, std::function<void(const Seen&)> save);
    /// Releases the overrides of the members that do not respond.
    void waive_overrides();
    /// Call it before destruction.
    boost::asio::awaitable<void> stop();

private:
    void log(const peer_status::Note& note) const;
    void publish();

    peer_status::AddressBook book_;
    std::function<void(peer_status::View)> on_view_;
    peer_status::Table table_;
    Seen saved_;
    std::function<void(const Seen&)> save_;
    std::vector<peer_status::Contact> contacts_;
    peer_status::Poller poller_;
    AllowCheck allowed_;
};

}  // namespace conductor::daemon
