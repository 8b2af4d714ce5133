#include "core/conductor/peer_status/address_book.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/loopback.hpp"

namespace conductor::peer_status {

namespace {

// The host of `host:port`, without IPv6 brackets; empty if there is none.
std::string host_of(const std::string& address) {
    const auto colon = address.rfind(':');
    if (colon == std::string::npos) return {};
    auto host = address.substr(0, colon);
    if (host.size() > 1 && host.front() == '[' && host.back() == ']') host = host.substr(1, host.size() - 2);
    return host;
}

// Whether a server on `raft_host` that listens at `address` is closed to a client on `own_host`.
bool is_private(const std::string& address, const std::string& raft_host, const std::string& own_host) {
    return is_loopback_host(host_of(address)) && !is_loopback_host(raft_host) && raft_host != own_host;
}

}  // namespace

http::RpcCall Contact::query(std::string method, Duration limit, std::size_t answer_limit) const {
    http::RpcCall call{url, std::move(method)};
    call.limit = limit;
    call.answer_limit = answer_limit;
    call.repeat = http::Repeat::once;
    call.trust = trust;
    call.member = access;
    if (!token.empty()) call.fields.emplace_back("Authorization", "Bearer " + token);
    return call;
}

bool AddressBook::learn(const ServerId& id, const std::string& address) {
    const std::lock_guard lock{told_->mutex};
    return !address.empty() && std::exchange(told_->addresses[id], address) != address;
}

std::string AddressBook::told_by(const ServerId& id) const {
    const std::lock_guard lock{told_->mutex};
    const auto found = told_->addresses.find(id);
    return found == told_->addresses.end() ? "" : found->second;
}

std::string AddressBook::own_host_in(const std::vector<consensus::Server>& servers) const {
    const auto own = std::ranges::find(servers, self_, &consensus::Server::id);
    return own == servers.end() ? std::string{} : host_of(own->address);
}

std::vector<std::string> AddressBook::on_loopback(const std::vector<consensus::Server>& servers) const {
    std::vector<std::string> ids;
    for (const auto& server : servers)
        if (is_private(told_by(server.id), host_of(server.address), own_host_in(servers)))
            ids.push_back(server.id.text());
    return ids;
}

std::vector<Contact> AddressBook::contacts(const std::vector<consensus::Server>& servers) const {
    const auto own_host = own_host_in(servers);
    std::vector<Contact> out;
    for (const auto& server : servers)
        if (server.id != self_) out.push_back(contact(server, own_host));
    return out;
}

std::vector<Contact> AddressBook::listed() const {
    std::vector<Contact> out;
    for (const auto& entry : listed_)
        if (entry.id != self_) out.push_back(contact(entry, true));
    return out;
}

std::optional<Contact> AddressBook::guess(const consensus::Server& server,
                                          const std::string& own_address) const {
    auto out = contact(server, host_of(own_address));
    if (server.id == self_ || out.member.reach == Reach::none) return std::nullopt;
    return out;
}

Contact AddressBook::contact(const Listed& entry, bool voter) const {
    return {{entry.id, voter, Reach::configured},
            entry.url,
            entry.token,
            entry.trust,
            {own_, entry.id.text(), true}};
}

Contact AddressBook::contact(const consensus::Server& server, const std::string& own_host) const {
    Contact out;
    out.member = {server.id, server.suffrage == consensus::Suffrage::voter, Reach::none};
    const auto named = std::ranges::find(listed_, server.id, &Listed::id);
    if (named != listed_.end()) return contact(*named, out.member.voter);
    auto host = host_of(server.address);
    auto port = std::to_string(rpc_port_);
    // Only the port is taken from a member on another host: it may be behind NAT, and must not direct calls to
    // a third.
    if (const auto told = told_by(server.id); !told.empty()) {
        port = told.substr(told.rfind(':') + 1);
        if (is_loopback_host(host_of(told)) && !is_private(told, host, own_host)) host = host_of(told);
    } else if (rpc_port_ == 0 || host == own_host) {
        return out;
    }
    if (host.empty() || !text::to_integer<std::uint16_t>(port)) return out;
    // The URL parser decides whether the host is valid.
    const bool bare_ipv6 = host.find(':') != std::string::npos;
    const auto url = http::read_url("http://" + (bare_ipv6 ? "[" + host + "]" : host) + ":" + port);
    if (!url) return out;
    out.member.reach = Reach::guessed;
    out.url = *url;
    out.access = {own_, server.id.text(), false};
    return out;
}

}  // namespace conductor::peer_status
