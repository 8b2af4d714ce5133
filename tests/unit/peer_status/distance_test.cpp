// The poller and the membership query against a member whose handshakes and responses come late.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <catch2/catch.hpp>

#include "core/conductor/peer_status/membership_query.hpp"
#include "core/conductor/peer_status/poller.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/tls/stream.hpp"
#include "tests/support/certificates.hpp"
#include "tests/unit/http/peer.hpp"

using namespace conductor;
using namespace conductor::peer_status;
using namespace std::chrono_literals;

namespace {

namespace asio = boost::asio;

/// The conductor `far`, as the member `near` sees it.
class DistantMember {
public:
    DistantMember(tls::Mode mode, std::chrono::milliseconds round_trip) : round_trip_{round_trip} {
        credentials_->set({{mode, authority_.trust(authority_.issue("near"))}});
        spawn(listen());
    }

    [[nodiscard]] Contact contact() const {
        return {{ServerId{"far"}, true, Reach::configured},
                {"127.0.0.1", acceptor_.local_endpoint().port(), "/", {}},
                {},
                nullptr,
                {credentials_, "far", true}};
    }
    template <class Condition>
    bool until(Condition holds) {
        const auto end = now() + 8s;
        while (!holds() && now() < end) core.run_one_for(5ms);
        return holds();
    }
    void finish(asio::awaitable<void> task) {
        bool ended = false;
        asio::co_spawn(core, std::move(task), [&](const std::exception_ptr&) { ended = true; });
        while (!ended) core.run_one();
    }

    asio::io_context core;
    int plain_calls{0};
    std::vector<Instant> calls;  ///< when each has arrived

private:
    void spawn(asio::awaitable<void> task) {
        asio::co_spawn(core, std::move(task), [](const std::exception_ptr&) {});
    }
    asio::awaitable<void> wait(Duration span) {
        asio::steady_timer timer{core, span};
        co_await timer.async_wait(asio::use_awaitable);
    }
    asio::awaitable<void> listen() {
        while (true) {
            auto socket = co_await acceptor_.async_accept(asio::use_awaitable);
            spawn(serve(std::move(socket)));
        }
    }
    asio::awaitable<void> serve(asio::ip::tcp::socket socket) {
        tls::Stream stream{std::move(socket)};
        const auto offered = co_await stream.offers_tls();
        if (offered && *offered) {
            co_await wait(round_trip_);
            const auto accepted = co_await stream.accept(trust_);
            if (!accepted) co_return;
        }
        std::string buffer(4096, '\0');
        while (true) {
            const auto size = co_await stream.read_some(buffer);
            if (!size) co_return;
            co_await wait(round_trip_ / 2);
            calls.push_back(now());
            plain_calls += stream.is_tls() ? 0 : 1;
            const auto answer = answer_to(buffer.substr(0, *size));
            const std::vector<asio::const_buffer> parts(1, asio::buffer(answer));
            co_await wait(round_trip_ / 2);
            co_await stream.write(parts);
        }
    }
    static std::string answer_to(const std::string& request) {
        const auto id = request.substr(request.find("\"id\":"));
        const auto* result = request.find("conductor_peerStatus") != std::string::npos
                                 ? R"({"id":"far","protocol":"conductord"})"
                                 : R"({"servers":[{"id":"near"}]})";
        return test::ok(R"({"jsonrpc":"2.0",)" + id.substr(0, id.find(',')) + R"(,"result":)" + result + "}");
    }

    test::Authority authority_{"root"};
    std::shared_ptr<const TlsTrust> trust_{authority_.trust(authority_.issue("far"))};
    std::shared_ptr<Live<http::OwnCredentials>> credentials_{std::make_shared<Live<http::OwnCredentials>>()};
    asio::ip::tcp::acceptor acceptor_{core, {asio::ip::address_v4::loopback(), 0}};
    Duration round_trip_;
};

}  // namespace

TEST_CASE("a member that is further away than the poll timeout becomes known", "[peers][distance]") {
    const auto mode = GENERATE(tls::Mode::off, tls::Mode::prefer, tls::Mode::require);
    DistantMember far{mode, 350ms};
    const ServerId near{"near"};
    Table table{{.self = near}};
    std::vector<View> published;
    std::vector<Note> notes;
    Poller poller{
        far.core,
        near,
        {},
        table,
        {[&](const Note& note) { notes.push_back(note); }, [&] { published.push_back(table.view(now())); }}};
    poller.set_contacts({far.contact()});
    const bool known = far.until([&] { return !published.empty() && published.back().all_voters_known(); });
    far.finish(poller.stop());

    REQUIRE(known);
    CHECK(published.front().first_poll_ended());
    CHECK_FALSE(published.front().all_voters_known());  // the round did not wait for the response
    CHECK(published.back().rows.at(0).expires < far.calls.back() + 2s);  // counted from the request
    CHECK((far.plain_calls > 0) == (mode == tls::Mode::off));
    CHECK(notes.empty());
}

TEST_CASE("a distant conductor does not count as silent when a member asks for the membership",
          "[peers][distance]") {
    DistantMember far{tls::Mode::prefer, 350ms};
    MembershipQuery query{far.core, ServerId{"near"}, PollerSettings{}.limit};
    std::vector<PeerAnswer> heard;
    query.ask({far.contact()}, [&](const std::vector<PeerAnswer>& answers) { heard = answers; });
    const bool ended = far.until([&] { return !heard.empty(); });
    far.finish(query.stop());

    REQUIRE(ended);
    CHECK(heard[0].membership == MembershipAnswer::listed);
    CHECK(heard[0].answers_as == ServerId{"far"});
    CHECK(far.plain_calls == 0);
}
