// Links that record messages instead of sending them.
#pragma once

#include <vector>

#include "core/raft/node/links.hpp"

namespace conductor::raft_node::test {

struct RecordingLinks final : Links {
    void set_members(const consensus::Configuration& members) override { configuration = members; }
    void post(consensus::OutgoingMessage outgoing, RequestBody body) override {
        posted.push_back(std::move(outgoing));
        bodies.push_back(std::move(body));
    }
    void close_connection(consensus::Exchange exchange) override { closed.push_back(exchange); }
    void reopen_bulk(const ServerId& member) override { reopened.push_back(member); }
    bool delivers_to(const ServerId& /*member*/) override { return delivering; }

    bool delivering{false};
    consensus::Configuration configuration;
    std::vector<consensus::OutgoingMessage> posted;
    std::vector<RequestBody> bodies;  ///< parallel to `posted`
    std::vector<consensus::Exchange> closed;
    std::vector<ServerId> reopened;
};

}  // namespace conductor::raft_node::test
