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
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>

#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/loopback.hpp"

namespace conductor {

namespace asio = boost::asio;
using boost::system::error_code;

namespace {

constinit LookupBudget common_budget{16};
constexpr std::chrono::milliseconds wait_for_known_name{50};

// Shared by the caller and the lookup thread. The mutex prevents the thread from using the caller's executor
// after the caller has returned.
struct Lookup {
    using Channel = asio::experimental::concurrent_channel<void(error_code, Endpoints)>;
    explicit Lookup(const asio::any_io_executor& executor) : answer{std::in_place, executor, 1} {}
    std::mutex mutex;
    std::optional<Channel> answer;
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

std::pair<error_code, Endpoints> look_up(const std::string& host, std::uint16_t port) {
    addrinfo hints{};
    hints.ai_socktype = SOCK_STREAM;
    // The flag drops a family in which the host has no address, whose error would hide a refusal. It does not
    // count loopback addresses, so on a host with only IPv6 it would drop 127.0.0.1.
    hints.ai_flags = is_loopback_host(text::lower(host)) ? 0 : AI_ADDRCONFIG;
    addrinfo* found = nullptr;
    const auto code = getaddrinfo(host.c_str(), nullptr, &hints, &found);
    if (code == EAI_AGAIN) return {asio::error::host_not_found_try_again, {}};
    if (code != 0) return {asio::error::host_not_found, {}};

    const std::unique_ptr<addrinfo, void (*)(addrinfo*)> list{found, &freeaddrinfo};
    Endpoints endpoints;
    for (const auto* item = list.get(); item != nullptr; item = item->ai_next) {
        asio::ip::tcp::endpoint endpoint;
        if (item->ai_addrlen > endpoint.capacity()) continue;
        std::memcpy(endpoint.data(), item->ai_addr, item->ai_addrlen);
        endpoint.resize(item->ai_addrlen);
        endpoint.port(port);
        endpoints.push_back(endpoint);
    }
    return {endpoints.empty() ? error_code{asio::error::host_not_found} : error_code{}, endpoints};
}

/// The last addresses of the names that were found. Any thread.
class KnownNames {
public:
    struct Name {
        Endpoints endpoints;
        bool refreshing{false};
    };
    /// Empty for an unknown name. Unless the result is `refreshing`, the caller must call ended().
    std::optional<Name> begin(const std::string& host) {
        const std::lock_guard lock{mutex_};
        const auto found = names_.find(host);
        if (found == names_.end()) return std::nullopt;
        return Name{found->second.endpoints, std::exchange(found->second.refreshing, true)};
    }
    /// `found` is empty after a failure.
    void ended(const std::string& host, const Endpoints& found) {
        const std::lock_guard lock{mutex_};
        if (!names_.contains(host) && (found.empty() || names_.size() >= most_names)) return;
        auto& name = names_[host];
        name.refreshing = false;
        if (!found.empty()) name.endpoints = found;
    }

private:
    static constexpr std::size_t most_names = 1024;
    std::mutex mutex_;
    std::map<std::string, Name> names_;
};

// Never destroyed, because abandoned threads use it at any later time.
KnownNames& known_names() {
    static auto* const names = new KnownNames;
    return *names;
}

void run_lookup(LookupBudget& lookups, const std::shared_ptr<Lookup>& lookup, const std::string& host,
                std::uint16_t port) {
    auto [error, endpoints] = look_up(host, port);
    known_names().ended(host, endpoints);
    lookups.running.fetch_sub(1);
    const std::lock_guard lock{lookup->mutex};
    if (lookup->answer) lookup->answer->try_send(error, std::move(endpoints));
}

bool start_lookup(LookupBudget& lookups, const std::shared_ptr<Lookup>& lookup, const std::string& host,
                  std::uint16_t port) {
    try {
        if (lookups.running.fetch_add(1) < lookups.limit) {
            std::thread{run_lookup, std::ref(lookups), lookup, host, port}.detach();
            return true;
        }
    } catch (const std::system_error&) {  // no further thread
    }
    lookups.running.fetch_sub(1);
    known_names().ended(host, {});
    return false;
}

// within() cannot return a Result.
asio::awaitable<void> receive(std::shared_ptr<Lookup> lookup, Result<Endpoints>& found) {
    auto [error, endpoints] = co_await lookup->answer->async_receive(asio::as_tuple(asio::use_awaitable));
    found = error ? Result<Endpoints>{error} : Result<Endpoints>{std::move(endpoints)};
}

}  // namespace

asio::awaitable<Result<Endpoints>> resolve_with_budget(LookupBudget& lookups, std::string host,
                                                       std::uint16_t port) {
    error_code not_literal;
    const auto address = asio::ip::make_address(host, not_literal);
    if (!not_literal) co_return Endpoints(1, asio::ip::tcp::endpoint{address, port});

    const auto executor = co_await asio::this_coro::executor;
    const auto lookup = std::make_shared<Lookup>(executor);
    const ChannelGuard guard{lookup};
    auto known = known_names().begin(host);
    Result<Endpoints> found = error_code{asio::error::try_again};
    if (!(known && known->refreshing) && start_lookup(lookups, lookup, host, port)) {
        auto receiving = receive(lookup, found);
        if (known) {
            (void)co_await within(wait_for_known_name, std::move(receiving));
        } else {
            co_await std::move(receiving);
        }
    }
    if (found || !known) co_return found;
    for (auto& endpoint : known->endpoints) endpoint.port(port);
    co_return std::move(known->endpoints);
}

asio::awaitable<Result<Endpoints>> resolve(std::string host, std::uint16_t port) {
    return resolve_with_budget(common_budget, std::move(host), port);
}

}  // namespace conductor
