// Resolves host names. getaddrinfo cannot be cancelled, so each lookup runs on its own thread, which is
// abandoned if the caller is cancelled or times out. A literal address needs no thread. Any thread.
#pragma once

#include <atomic>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string>
#include <vector>

#include "core/lib/base/result.hpp"
#include "core/lib/runtime/known_names.hpp"

namespace conductor {

using Endpoints = std::vector<boost::asio::ip::tcp::endpoint>;

/// A budget of concurrent lookups. Callers whose names may hang together share one, so that they cannot starve
/// other callers. It must be static, because abandoned threads use it at any later time.
struct LookupBudget {
    std::size_t limit;
    std::atomic<std::size_t> running{0};
};

/// Resumes on the caller's executor, which must outlive the call. If the lookup fails or takes more than 50 ms,
/// the result is addresses_without_lookup(), so that the name server delays no failover. Without such an
/// address the call waits, and fails with the error of getaddrinfo, or at once with `try_again` if the budget
/// is used up.
[[nodiscard]] boost::asio::awaitable<Result<Endpoints>> resolve_with_budget(LookupBudget& lookups,
                                                                            std::string host,
                                                                            std::uint16_t port,
                                                                            Callee callee = Callee::other);
/// Uses the common budget of 16 lookups.
[[nodiscard]] boost::asio::awaitable<Result<Endpoints>> resolve(std::string host, std::uint16_t port,
                                                                Callee callee = Callee::other);

}  // namespace conductor
