#include "core/lib/runtime/resolver.hpp"

#include <netdb.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/error.hpp>
#include <boost/asio/experimental/concurrent_channel.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cstring>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/loopback.hpp"

namespace conductor {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constinit LookupBudget common_budget{16};
constexpr std::chrono::milliseconds slow_lookup{50};

// Shared by the caller and the lookup thread. The mutex prevents the thread from using the caller's executor
// after the caller has returned.
struct Lookup {
    using Channel = asio::experimental::concurrent_channel<void(error_code)>;
    explicit Lookup(const asio::any_io_executor& executor) : answer{std::in_place, executor, 1} {}
    std::mutex mutex;
    std::optional<Channel> answer;  ///< wakes the caller
    std::optional<Result<Addresses>> result;
};

// Destroys the channel when the caller returns or is cancelled.
class ChannelGuard {
public:
    explicit ChannelGuard(std::shared_ptr<Lookup> lookup) : lookup_{std::move(lookup)} {}
    ChannelGuard(const ChannelGuard&) = delete;
    ChannelGuard& operator=(const ChannelGuard&) = delete;
    ~ChannelGuard() {
        const std::lock_guard lock{lookup_->mutex};
        lookup_->answer.reset();
    }

private:
    std::shared_ptr<Lookup> lookup_;
};

Result<Addresses> look_up(const std::string& host) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    // The flag drops a family in which the host has no address, whose error would hide a refusal. It does not
    // count loopback addresses, so on a host with only IPv6 it would drop 127.0.0.1.
    hints.ai_flags = is_loopback_host(text::lower(host)) ? 0 : AI_ADDRCONFIG;
    addrinfo* found = nullptr;
    const auto code = getaddrinfo(host.c_str(), nullptr, &hints, &found);
    if (code == EAI_AGAIN) return error_code{asio::error::host_not_found_try_again};
    if (code != 0) return error_code{asio::error::host_not_found};

    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> list{found, &freeaddrinfo};
    Addresses addresses;
    for (const auto* item = list.get(); item != nullptr; item = item->ai_next) {
        asio::ip::tcp::endpoint endpoint;
        if (item->ai_addrlen > endpoint.capacity()) continue;
        std::memcpy(endpoint.data(), item->ai_addr, item->ai_addrlen);
        endpoint.resize(item->ai_addrlen);
        addresses.push_back(endpoint.address());
    }
    if (addresses.empty()) return error_code{asio::error::host_not_found};
    return addresses;
}

void run_lookup(LookupBudget& lookups, const std::shared_ptr<Lookup>& lookup, const std::string& host,
                Instant begun) {
    auto found = look_up(host);
    lookup_ends(host, begun, found ? *found : Addresses{});
    lookups.running.fetch_sub(1);
    const std::lock_guard lock{lookup->mutex};
    lookup->result = std::move(found);
    if (lookup->answer) lookup->answer->try_send(error_code{});
}

void start_lookup(LookupBudget& lookups, const std::shared_ptr<Lookup>& lookup, const std::string& host,
                  Instant begun) {
    lookup_begins(host, begun);
    try {
        if (lookups.running.fetch_add(1) < lookups.limit)
            return std::thread{run_lookup, std::ref(lookups), lookup, host, begun}.detach();
    } catch (const std::system_error&) {  // no further thread
    }
    lookups.running.fetch_sub(1);
    lookup_ends(host, begun, {});
    lookup->result = error_code{asio::error::try_again};
}

std::optional<Result<Addresses>> result_of(Lookup& lookup) {
    const std::lock_guard lock{lookup.mutex};
    return lookup.result;
}

asio::awaitable<void> await_result(std::shared_ptr<Lookup> lookup) {
    (void)co_await lookup->answer->async_receive(asio::as_tuple(asio::use_awaitable));
}

asio::awaitable<Result<Addresses>> find_addresses(LookupBudget& lookups, std::string host, Callee callee) {
    const auto begun = now();
    if (lookup_runs_since(host, begun - slow_lookup))
        if (auto known = addresses_without_lookup(host, callee); !known.empty()) co_return known;

    const auto executor = co_await asio::this_coro::executor;
    const auto lookup = std::make_shared<Lookup>(executor);
    const ChannelGuard guard{lookup};
    start_lookup(lookups, lookup, host, begun);
    while (true) {
        if (!result_of(*lookup)) {
            auto waiting = await_result(lookup);
            (void)co_await within(slow_lookup, std::move(waiting));
        }
        auto result = result_of(*lookup);
        if (result && result->has_value()) co_return std::move(*result);
        // If each lookup takes longer than a call may, only that of an earlier call can end in time.
        auto found = addresses_found_since(host, begun);
        const bool denied = result && result->error() == asio::error::host_not_found;
        if (found.empty() && (!denied || callee == Callee::member))
            found = addresses_without_lookup(host, callee);
        if (!found.empty()) co_return found;
        if (result) co_return std::move(*result);
    }
}

}  // namespace

asio::awaitable<Result<Endpoints>> resolve_with_budget(LookupBudget& lookups, std::string host,
                                                       std::uint16_t port, Callee callee) {
    error_code not_literal;
    const auto literal = asio::ip::make_address(host, not_literal);
    if (!not_literal) co_return Endpoints(1, asio::ip::tcp::endpoint{literal, port});

    const auto found = co_await find_addresses(lookups, std::move(host), callee);
    if (!found) co_return found.error();
    Endpoints endpoints;
    for (const auto& address : *found) endpoints.emplace_back(address, port);
    co_return endpoints;
}

asio::awaitable<Result<Endpoints>> resolve(std::string host, std::uint16_t port, Callee callee) {
    return resolve_with_budget(common_budget, std::move(host), port, callee);
}

}  // namespace conductor
