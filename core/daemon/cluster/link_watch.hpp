// Keeps the links ready that only an election needs. Followers send each other nothing, so they would find a
// closed port or a dead name server only when the leader is lost. This class therefore looks up the names of
// all members, which the resolver remembers, and connects to the Raft ports of the other followers. Core
// thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/raft/consensus/types.hpp"

namespace conductor::daemon {

class LinkWatch {
public:
    /// Without `connects` it only looks up names.
    LinkWatch(boost::asio::io_context& core, ServerId self, bool connects)
        : core_{core}, self_{std::move(self)}, connects_{connects} {}

    /// Begins the checks that are due. Call it about once a second.
    void check(const std::vector<consensus::Server>& servers, const ServerId& leader);
    /// Call it once the Raft port is open. A port on loopback can serve another address only through a proxy.
    void check_own_address(const std::string& listen_host, const std::string& advertised);
    /// The ids of the voters to which two connections in a row have failed, and the own id while that proxy is
    /// missing.
    [[nodiscard]] std::vector<std::string> unreachable() const;
    /// Must complete before destruction.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    struct Link {
        std::string address;
        Instant due{};  ///< max() while a check runs
        unsigned failures{0};
    };
    static boost::asio::awaitable<void> try_link(std::shared_ptr<Link> link, bool connect);
    boost::asio::awaitable<void> await_proxy(std::string advertised);

    boost::asio::io_context& core_;
    ServerId self_;
    bool connects_;
    bool lacks_proxy_{false};
    std::map<ServerId, std::shared_ptr<Link>> links_;
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
