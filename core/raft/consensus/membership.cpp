#include "core/raft/consensus/membership.hpp"

#include <algorithm>
#include <set>

#include "core/raft/consensus/describe.hpp"

namespace conductor::consensus {

const Server* find_server(const Configuration& configuration, const ServerId& id) {
    const auto found = std::ranges::find(configuration.servers, id, &Server::id);
    return found == configuration.servers.end() ? nullptr : &*found;
}

bool is_voter(const Configuration& configuration, const ServerId& id) {
    const auto* server = find_server(configuration, id);
    return server != nullptr && server->suffrage == Suffrage::voter;
}

std::size_t count_voters(const Configuration& configuration) {
    return static_cast<std::size_t>(
        std::ranges::count(configuration.servers, Suffrage::voter, &Server::suffrage));
}

bool is_only_voter(const Configuration& configuration, const ServerId& id) {
    return count_voters(configuration) == 1 && is_voter(configuration, id);
}

bool fits_a_snapshot(const Configuration& configuration) {
    constexpr std::size_t keys = 32;  // encoded keys and lengths of one server
    std::size_t bytes = 0;
    for (const auto& server : configuration.servers)
        bytes += server.id.text().size() + server.address.size() + keys;
    return bytes < 60'000;
}

std::optional<std::string> fault_of(const Configuration& configuration) {
    std::set<ServerId> ids;
    std::set<std::string> addresses;
    for (const auto& server : configuration.servers) {
        if (server.id.empty()) return "empty ID in configuration: " + go_text(configuration);
        if (server.address.empty()) return "empty address in configuration: " + go_text(server);
        if (!ids.insert(server.id).second) return "found duplicate ID in configuration: " + server.id.text();
        if (!addresses.insert(server.address).second)
            return "found duplicate address in configuration: " + server.address;
    }
    if (!fits_a_snapshot(configuration))
        return "configuration too large: " + std::to_string(configuration.servers.size()) + " servers";
    if (count_voters(configuration) == 0)
        return "need at least one voter in configuration: " + go_text(configuration);
    return std::nullopt;
}

Configuration changed(Configuration from, Change change, const ServerId& id, const std::string& address) {
    const auto found = std::ranges::find(from.servers, id, &Server::id);
    if (found == from.servers.end()) {
        if (change == Change::add_voter) from.servers.push_back({id, address, Suffrage::voter});
        if (change == Change::add_nonvoter) from.servers.push_back({id, address, Suffrage::nonvoter});
        return from;
    }
    switch (change) {
        case Change::add_voter:
            found->suffrage = Suffrage::voter;
            found->address = address;
            break;
        case Change::add_nonvoter:
            found->address = address;
            // Cancel the automatic promotion: its acknowledgements may be from the old address.
            if (found->suffrage == Suffrage::staging) found->suffrage = Suffrage::nonvoter;
            break;
        case Change::demote_voter:
            found->suffrage = Suffrage::nonvoter;
            break;
        case Change::remove_server:
            from.servers.erase(found);
            break;
    }
    return from;
}

// Only one change may be uncommitted, so the one before it must be committed by now.
void Membership::appended(const Configuration& configuration, LogIndex index) {
    committed_ = latest_;
    committed_index_ = latest_index_;
    latest_ = configuration;
    latest_index_ = index;
}

void Membership::truncated(LogIndex from) {
    if (from > latest_index_) return;
    latest_ = committed_;
    latest_index_ = committed_index_;
}

void Membership::committed_up_to(LogIndex commit) {
    if (commit < latest_index_) return;
    committed_ = latest_;
    committed_index_ = latest_index_;
}

void Membership::restored(const Configuration& configuration, LogIndex index) {
    latest_ = committed_ = configuration;
    latest_index_ = committed_index_ = index;
}

}  // namespace conductor::consensus
