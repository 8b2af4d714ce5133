// What this process knows of host names apart from a lookup, and the one rule for using that
// (docs/design/process.md#names). Any thread.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "core/lib/base/clock.hpp"

namespace conductor {

using Addresses = std::vector<boost::asio::ip::address>;

/// Whether the caller would notice that another server has taken over an address.
enum class Callee : std::uint8_t {
    member,  ///< another member, whose id the caller checks
    other,   ///< such as the node, which has no id
};

/// The addresses that may be dialled while the name server fails or is slow; empty if there are none.
[[nodiscard]] Addresses addresses_without_lookup(const std::string& host, Callee callee);
/// The result of the last lookup, if that has ended at `since` or later; otherwise empty.
[[nodiscard]] Addresses addresses_found_since(const std::string& host, Instant since);
/// Whether a lookup of this name has begun at `time` or earlier, and still runs.
[[nodiscard]] bool lookup_runs_since(const std::string& host, Instant time);
void lookup_begins(const std::string& host, Instant begun);
/// `found` is empty after a failure.
void lookup_ends(const std::string& host, Instant begun, const Addresses& found);

/// Tells addresses_without_lookup() of one open connection to a host. Destroy it before the socket. It does
/// nothing for a literal address.
class NamedConnection {
public:
    /// The search for the address has begun at `dialled`.
    NamedConnection(std::string host, Callee callee, Instant dialled, boost::asio::ip::tcp::socket& socket);
    ~NamedConnection();
    NamedConnection(const NamedConnection&) = delete;
    NamedConnection& operator=(const NamedConnection&) = delete;

    /// Whether it may take a call. One that was made without a lookup soon takes none, so that the next dial
    /// asks the name server again.
    [[nodiscard]] bool serves(Callee callee) const;
    /// It takes no call any more, and tells nothing about the address.
    [[nodiscard]] bool is_spent() const;
    void call_begins() { in_call_ = true; }
    void answered();

private:
    const std::string host_;
    const Callee callee_;
    const int descriptor_;
    Instant expires_{Instant::max()};
    bool tells_address_{false};
    bool in_call_{false};
};

}  // namespace conductor
