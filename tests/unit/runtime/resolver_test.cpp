#include <dlfcn.h>
#include <netdb.h>

#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <cstring>
#include <mutex>
#include <thread>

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
