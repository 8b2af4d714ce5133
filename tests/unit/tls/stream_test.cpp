// Two streams on the two ends of a loopback connection.
#include "core/lib/tls/stream.hpp"

#include <malloc.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <catch2/catch.hpp>
#include <csignal>
#include <list>
#include <thread>

#include "tests/support/certificates.hpp"

using namespace conductor;
using namespace std::chrono_literals;
using Catch::Contains;
using test::Authority;
namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

using Trust = std::shared_ptr<const TlsTrust>;

asio::awaitable<std::string> read_to_end(tls::Stream& stream, std::size_t piece) {
    std::string all;
    std::string space(piece, '\0');
    while (true) {
        const auto size = co_await stream.read_some(space);
        if (!size) co_return size.error() == asio::error::eof ? all : "error: " + stream.why();
        all.append(space, 0, *size);
    }
}

asio::awaitable<std::size_t> discard(tls::Stream& stream, std::size_t wanted) {
    std::string space(wanted, '\0');
    std::size_t got = 0;
    while (got < wanted) {
        const auto size = co_await stream.read_some(space);
        got += size.value();
    }
    co_return got;
}

asio::awaitable<bool> write_and_end(tls::Stream& stream, std::string_view bytes) {
    const auto head = bytes.substr(0, 3);
    const std::vector<asio::const_buffer> parts{
        asio::buffer(head), {}, asio::buffer(bytes.substr(head.size()))};
    const auto written = co_await stream.write(parts);
    stream.shut_down_sending();
    co_return written.has_value();
}

struct StreamPair {
    StreamPair() {
        tcp::acceptor acceptor{context, {asio::ip::address_v4::loopback(), 0}};
        client.socket().connect(acceptor.local_endpoint());
        acceptor.accept(server.socket());
    }

    template <class T>
    std::shared_ptr<std::optional<T>> start(asio::awaitable<T> task) {
        auto out = std::make_shared<std::optional<T>>();
        asio::co_spawn(context, std::move(task), [out](const std::exception_ptr& failure, T value) {
            if (!failure) out->emplace(std::move(value));
        });
        return out;
    }
    void run() {
        context.restart();
        context.run_for(120s);
    }
    template <class T>
    T finish(asio::awaitable<T> task) {
        const auto out = start(std::move(task));
        run();
        return out->value();
    }
    /// The errors of the client and of the server.
    std::pair<std::string, std::string> shake(const Trust& dialler, const Trust& listener,
                                              const std::string& id = "s") {
        const auto accepted = start(server.accept(listener));
        const auto connected = finish(client.connect_to_member(dialler, id));
        const auto text = [](const tls::Handshake& outcome) { return outcome ? "" : outcome.error().text; };
        return {text(connected), text(accepted->value())};
    }

    asio::io_context context;
    tls::Stream client{tcp::socket{context}};
    tls::Stream server{tcp::socket{context}};
};

struct SecurePair : StreamPair {
    void secure() {
        REQUIRE(
            shake(authority.trust(authority.issue("c")), authority.trust(authority.issue("s"))).first.empty());
    }
    Authority authority{"root"};
};

std::string more_than_sockets_hold() {
    std::string bytes;
    bytes.resize(20'000'000, 'x');
    return bytes;
}

}  // namespace

TEST_CASE_METHOD(SecurePair, "bytes arrive unchanged in both directions at once", "[tls]") {
    const bool with_tls = GENERATE(false, true);
    const auto size = GENERATE(as<std::size_t>{}, 1, 16385, 131073, 3'000'000);
    if (with_tls) secure();
    client.socket().set_option(tcp::socket::send_buffer_size{20'000});  // makes writes partial
    std::string bytes;
    for (std::size_t i = 0; bytes.size() < size; ++i) bytes += std::to_string(i);
    bytes.resize(size);
    const auto at_server = start(read_to_end(server, 1U << 20U));
    const auto at_client = start(read_to_end(client, 1000));
    const auto sent = start(write_and_end(client, bytes));
    CHECK(finish(write_and_end(server, bytes)));
    CHECK(sent->value());
    CHECK((at_server->value() == bytes));
    CHECK((at_client->value() == bytes));
    if (size == 1) CHECK_FALSE(server.cut_off());  // a full socket may not take the announcement
    CHECK(server.is_tls() == with_tls);
}

TEST_CASE_METHOD(SecurePair, "each end learns the name of the other, and a client needs none", "[tls]") {
    const auto listener = authority.trust(authority.issue("s"));
    SECTION("a client's certificate") {
        shake(authority.trust(authority.issue("c", {.usage = "clientAuth"})), listener, "");
        CHECK(server.peer().value().name == "c");
        CHECK_FALSE(server.peer().value().member);
    }
    SECTION("an authority for clients makes no member") {
        Authority limited{"clients", &authority, {.usage = "clientAuth"}};
        shake(authority.trust(limited.issue("c")), listener);
        CHECK_FALSE(server.peer().value().member);
    }
    SECTION("no certificate") {
        CHECK(shake(authority.trust(), listener).second.empty());
        CHECK_FALSE(server.peer());
    }
    CHECK(client.peer().value().name == "s");
}

TEST_CASE("both ends name the fault of a server's certificate", "[tls]") {
    Authority root{"root"};
    Authority foreign{"foreign"};
    Authority expired{"old", &root, {.usage = "", .from = -9h, .until = -2h}};
    const auto check = [&](const test::CertificateFiles& files, const char* at_client, const char* at_server) {
        StreamPair pair;
        const auto errors = pair.shake(root.trust(), root.trust(files));
        CHECK_THAT(errors.first, Contains(at_client));
        CHECK_THAT(errors.second, Contains("refused our certificate") && Contains(at_server));
        CHECK_FALSE(pair.client.peer());
    };
    check(root.issue("x"), "another id: \"x\", not \"s\"", "another id");
    check(root.issue(std::string{"s\0x", 3}), "another id", "another id");
    check(root.issue("s", {.usage = "clientAuth"}), "a client's certificate", "a client's certificate");
    check(root.issue("s", {.usage = "serverAuth"}), "no member's certificate", "clientAuth");
    check(root.issue("s", {.from = 1h}), "not yet valid", "not yet valid");
    check(foreign.issue("s"), "unknown CA \"foreign\"", "unknown CA");
    check(expired.issue("s"), "expired", "expired");
}

TEST_CASE_METHOD(SecurePair, "a client learns that its certificate was refused", "[tls]") {
    Authority foreign{"foreign"};
    CHECK_THAT(shake(authority.trust(foreign.issue("c")), authority.trust(authority.issue("s"))).second,
               Contains("unknown CA \"foreign\""));
    CHECK_FALSE(server.peer());
    server.socket().close();
    SECTION("in a read") {
        finish(read_to_end(client, 100));
    }
    SECTION("in a write") {
        CHECK_FALSE(finish(write_and_end(client, more_than_sockets_hold())));
    }
    CHECK(client.refused_by_peer());
    CHECK_THAT(client.why(), Contains("unknown CA"));
}

TEST_CASE_METHOD(SecurePair, "a peer without TLS differs from one that stalls", "[tls]") {
    const auto outcome = start(client.connect_to_member(authority.trust(), "s"));
    const auto offered = start(server.offers_tls());
    while (!*offered) context.run_one();
    CHECK(offered->value().value());
    const std::string peer = GENERATE("closes", "speaks HTTP", "stalls");
    if (peer == "closes") server.socket().close();
    if (peer == "speaks HTTP") server.socket().send(asio::buffer("HTTP/1.1 400 Bad Request\r\n\r\n"));
    if (peer == "stalls") client.socket().close();
    run();
    REQUIRE(outcome->value().has_error());
    CHECK(outcome->value().error().no_tls == (peer != "stalls"));
    CHECK(Contains("stalled").match(outcome->value().error().text) == (peer == "stalls"));
}

TEST_CASE_METHOD(SecurePair, "a closed socket ends reads and writes, and raises no signal", "[tls]") {
    secure();
    server.socket().close();
    CHECK(finish(read_to_end(client, 100)).empty());
    CHECK(client.cut_off());
    const auto previous = std::signal(SIGPIPE, SIG_DFL);
    CHECK_FALSE(finish(write_and_end(client, more_than_sockets_hold())));
    CHECK_FALSE(finish(write_and_end(client, "again")));
    std::signal(SIGPIPE, previous);
    CHECK(client.why().empty());
}

TEST_CASE_METHOD(SecurePair, "an open connection is judged by the authorities of today", "[tls]") {
    secure();
    const Authority next{"next"};
    for (auto* end : {&client, &server}) {
        CHECK(end->why_distrusted(authority.trust()).empty());
        CHECK_THAT(end->why_distrusted(next.trust()), Contains("unknown CA"));
        CHECK_FALSE(end->why_distrusted(nullptr).empty());
    }
}

TEST_CASE("a certificate that expires during a connection loses its trust", "[tls]") {
    Authority authority{"root"};
    const auto listener = authority.trust(authority.issue("s"));
    for (auto life = 2s;; life *= 2) {  // a stalled machine may need a longer life
        StreamPair pair;
        const auto files = authority.issue("c", {.until = life});
        const auto dialler = TlsTrust::load(authority.ca(), files.cert, files.key);
        REQUIRE(life < 100s);
        if (!dialler || !pair.shake(*dialler, listener).second.empty()) continue;
        if (!pair.server.why_distrusted(listener).empty()) continue;
        std::this_thread::sleep_until(pair.server.peer().value().expires + 1100ms);
        CHECK_THAT(pair.server.why_distrusted(listener), Contains("expired"));
        break;
    }
}

TEST_CASE("an idle connection keeps no large buffer", "[tls]") {
    constexpr std::size_t count = 16;
    Authority authority{"root"};
    const auto trust = authority.trust(authority.issue("s"));
    const std::string block(1'300'000, 'x');
    const std::vector<asio::const_buffer> parts(1, asio::buffer(block));
    const auto in_use = [] { return ::mallinfo2().uordblks + ::mallinfo2().hblkhd; };
    std::list<StreamPair> pairs(count + 1);
    for (auto& pair : pairs) pair.shake(trust, trust);
    std::optional<std::size_t> before;
    for (auto& pair : pairs) {
        const auto written = pair.start(pair.client.write(parts));
        REQUIRE(pair.finish(discard(pair.server, block.size())) == block.size());
        REQUIRE(written->value().has_value());
        if (!before) before = in_use();  // the first pair has made the thread's buffers
    }
    CHECK(in_use() <= *before + count * 12 * 1024);
}
