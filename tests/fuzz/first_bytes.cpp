// Arbitrary bytes as the start of a connection, at a server and at a client, and as a certificate. No recording
// can complete a handshake. With TLS 1.2 the certificate is not encrypted, so a recording reaches our checks.
#include <openssl/err.h>

#include "core/lib/tls/stream.hpp"
#include "core/lib/tls/x509.hpp"
#include "tests/fuzz/feeder.hpp"
#include "tests/support/certificates.hpp"

using namespace conductor;
namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

std::shared_ptr<const TlsTrust> member_trust() {
    static const auto trust = [] {
        test::Authority authority{"root"};
        return authority.trust(authority.issue("s"));
    }();
    return trust;
}

// The cause goes into a log.
void check_refusal(const tls::Stream& stream, const tls::Handshake& outcome) {
    CONDUCTOR_CHECK(outcome.has_error());
    CONDUCTOR_CHECK(!stream.peer());
    const auto text = outcome.error().text;
    CONDUCTOR_CHECK(text.starts_with("tls: ") && text.size() < 2048);
    CONDUCTOR_CHECK(std::ranges::none_of(text, [](unsigned char c) { return c < ' '; }));
}

asio::awaitable<void> as_server(tcp::socket socket, std::span<const std::uint8_t> input) {
    tls::Stream stream{std::move(socket)};
    const auto offered = co_await stream.offers_tls();
    CONDUCTOR_CHECK(offered.has_value() == !input.empty());
    if (!offered) co_return;
    CONDUCTOR_CHECK(*offered == (input[0] == 0x16));
    if (*offered) {
        const auto outcome = co_await stream.accept(member_trust());
        co_return check_refusal(stream, outcome);
    }
    char first = 0;
    const auto size = co_await stream.read_some(std::span{&first, 1});
    CONDUCTOR_CHECK(size.has_value() && static_cast<std::uint8_t>(first) == input[0]);
}

asio::awaitable<void> as_client(tcp::socket socket) {
    tls::Stream stream{std::move(socket)};
    const auto outcome = co_await stream.connect_to_member(member_trust(), "s");
    check_refusal(stream, outcome);
}

void as_certificate(std::span<const std::uint8_t> input) {
    const auto* bytes = input.data();
    const tls::Owned<X509, ::X509_free> certificate{
        ::d2i_X509(nullptr, &bytes, static_cast<long>(input.size()))};
    if (certificate) {
        CONDUCTOR_CHECK(tls::describe(certificate.get()).name.size() <= 2 * input.size());
        // A trusted certificate passes the search for its authority, and reaches the later checks.
        const tls::Owned<X509_STORE, ::X509_STORE_free> store{::X509_STORE_new()};
        ::X509_STORE_set_flags(store.get(), X509_V_FLAG_PARTIAL_CHAIN);
        ::X509_STORE_add_cert(store.get(), certificate.get());
        const auto verified = tls::verify(store.get(), certificate.get(), nullptr, X509_PURPOSE_SSL_SERVER);
        CONDUCTOR_CHECK(verified || !verified.error().text.empty());
    }
    ::ERR_clear_error();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::span input{data, size};
    fuzz::Feeder client;
    fuzz::Feeder server;
    for (auto* peer : {&client, &server}) peer->finish({reinterpret_cast<const char*>(data), size});
    client.run([&](tcp::socket socket) { return as_server(std::move(socket), input); });
    server.run(as_client);
    if (size > 0) as_certificate(input);
    return 0;
}
