#include <dlfcn.h>
#include <netdb.h>

#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <cstring>
#include <mutex>
#include <thread>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/resolver.hpp"
#include "tests/unit/http/run.hpp"

using namespace conductor;
using namespace std::chrono_literals;

namespace {

std::mutex name_server_hangs;  // while it is locked, lookups of hangs.example block

}  // namespace

// Overrides the system's function.
extern "C" int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
    if (std::strcmp(host, "hangs.example") == 0) {
        const std::lock_guard wait{name_server_hangs};
        return EAI_NONAME;
    }
    static const auto system = reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
    return system(host, service, hints, found);
}

namespace {

using boost::system::error_code;

struct Answer {
    Answer() = default;
    error_code error;
};

boost::asio::awaitable<Answer> answer_for(LookupBudget& lookups, std::string host) {
    const auto found = co_await resolve_with_budget(lookups, std::move(host), 1);
    Answer answer;
    if (!found) answer.error = found.error();
    co_return answer;
}

boost::asio::awaitable<error_code> answer_within(Duration limit, LookupBudget& lookups, std::string host) {
    const auto answer = co_await within(limit, answer_for(lookups, std::move(host)));
    co_return answer ? answer->error : answer.error();
}

}  // namespace

TEST_CASE("hanging lookups exhaust only their own budget", "[runtime][resolver]") {
    static LookupBudget exhausted{2};
    static LookupBudget others{2};
    boost::asio::io_context context;
    const auto ask = [&](LookupBudget& lookups, const char* host, Duration limit = 10s) {
        return test::run(context, answer_within(limit, lookups, host));
    };
    {
        const std::lock_guard hanging{name_server_hangs};
        for (int i = 0; i < 2; ++i)
            CHECK(ask(exhausted, "hangs.example", 10ms) == boost::asio::error::timed_out);
        CHECK(ask(exhausted, "localhost") == boost::asio::error::try_again);
        CHECK(ask(exhausted, "127.0.0.1") == error_code{});
        CHECK(ask(others, "localhost") == error_code{});
    }
    while (exhausted.running != 0) std::this_thread::sleep_for(1ms);
    CHECK(ask(exhausted, "localhost") == error_code{});
}

TEST_CASE("without a lookup, only a member is dialled at an address that no open connection confirms",
          "[runtime][resolver]") {
    using boost::asio::ip::tcp;
    const std::string host{"moves.example"};
    const Addresses address{boost::asio::ip::address_v4::loopback()};
    const auto begun = now();
    lookup_begins(host, begun);
    lookup_ends(host, begun, address);
    CHECK(addresses_without_lookup(host, Callee::member) == address);
    CHECK(addresses_without_lookup(host, Callee::other).empty());

    boost::asio::io_context context;
    tcp::acceptor server{context, {address.front(), 0}};
    tcp::socket socket{context};
    socket.connect(server.local_endpoint());
    auto accepted = server.accept();

    SECTION("an answer confirms it, until the server closes") {
        NamedConnection connection{host, Callee::other, begun, socket};
        CHECK(addresses_without_lookup(host, Callee::other).empty());
        connection.answered();
        CHECK(addresses_without_lookup(host, Callee::other) == address);
        accepted.close();
        socket.wait(tcp::socket::wait_read);
        CHECK(addresses_without_lookup(host, Callee::other).empty());
    }
    SECTION("an answer at a remembered address confirms nothing") {
        NamedConnection connection{host, Callee::member, now() + 1s, socket};
        connection.answered();
        CHECK(addresses_without_lookup(host, Callee::other).empty());
        CHECK_FALSE(connection.serves(Callee::other));
    }
}
