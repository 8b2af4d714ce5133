// The RPC address of each member: its entry in `peers.rpc`, or else the address that it has told, or else a
// guess from its Raft host and this member's RPC port. Copies share what was told; any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <map>
#include <mutex>

#include "core/conductor/peer_status/table.hpp"
#include "core/lib/http/jsonrpc_client.hpp"
#include "core/lib/http/url.hpp"
#include "core/lib/tls/session.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::peer_status {

/// An entry of `peers.rpc`.
struct Listed {
    ServerId id;
    http::Url url;
    std::string token;                        ///< bearer token, if any; never logged
    std::shared_ptr<const TlsTrust> trust{};  ///< null for plain HTTP
};

/// Another member with its address and credentials.
struct Contact {
    Member member;
    http::Url url;  ///< unused if `member.reach` is none
    std::string token;
    std::shared_ptr<const TlsTrust> trust{};
    http::MemberAccess access{};

    /// A call without parameters to this member. It may be repeated, so `method` must only read.
    [[nodiscard]] http::RpcCall query(std::string method, Duration limit, std::size_t answer_limit) const;
};

class AddressBook {
public:
    /// If `rpc_port` is 0, the system chooses the port, and no address is guessed.
    AddressBook(ServerId self, std::uint16_t rpc_port, std::vector<Listed> listed)
        : self_{std::move(self)}, rpc_port_{rpc_port}, listed_{std::move(listed)} {}

    /// Every contact from now on carries these credentials of this member.
    void present(std::shared_ptr<const Live<http::OwnCredentials>> own) { own_ = std::move(own); }

    /// That member listens at `address`. Returns true if this is news.
    bool learn(const ServerId& id, const std::string& address);
    /// The members of `servers` that have told an address which only their own host can use.
    [[nodiscard]] std::vector<std::string> on_loopback(const std::vector<consensus::Server>& servers) const;
    /// All other members, in the order of `servers`. No address is guessed on this member's own host, because
    /// it would lead back here. A guessed address gets a token only after its certificate has proved the
    /// member.
    [[nodiscard]] std::vector<Contact> contacts(const std::vector<consensus::Server>& servers) const;
    /// The other conductors in `peers.rpc`. A member without a Raft configuration can ask these.
    [[nodiscard]] std::vector<Contact> listed() const;
    /// The contact for one server; empty if it has no usable address. `own_address` is this member's Raft
    /// address.
    [[nodiscard]] std::optional<Contact> guess(const consensus::Server& server,
                                               const std::string& own_address) const;

private:
    [[nodiscard]] Contact contact(const Listed& entry, bool voter) const;
    [[nodiscard]] Contact contact(const consensus::Server& server, const std::string& own_host) const;

    [[nodiscard]] std::string told_by(const ServerId& id) const;
    [[nodiscard]] std::string own_host_in(const std::vector<consensus::Server>& servers) const;

    struct Told {
        std::mutex mutex;
        std::map<ServerId, std::string> addresses;
    };
    std::shared_ptr<Told> told_{std::make_shared<Told>()};
    ServerId self_;
    std::uint16_t rpc_port_;
    std::vector<Listed> listed_;
    std::shared_ptr<const Live<http::OwnCredentials>> own_;
};

}  // namespace conductor::peer_status
