// Arbitrary bytes from a client of the relay: an HTTP request, and frames behind its first empty line.
#include "core/opstack/relay/websocket.hpp"

#include <chrono>
#include <string_view>

#include "tests/fuzz/feeder.hpp"

using namespace conductor;
namespace asio = boost::asio;
using asio::ip::tcp;

namespace {

asio::awaitable<void> serve(tcp::socket socket, fuzz::Feeder& client, std::string_view frames) {
    relay::WebSocket peer{std::move(socket)};
    // As in the relay, a time limit ends a request that the parser takes for unfinished.
    peer.channel().close_after(std::chrono::milliseconds{200}, "no HTTP request");
    const auto request = co_await peer.read_request();
    client.finish(frames);
    bool open = false;
    if (request == relay::WebSocket::Request::upgrade) {
        open = co_await peer.accept(true);
    } else {
        peer.refuse(400, "refused");
    }
    if (open) {
        // The window that the client has chosen goes to zlib.
        relay::Message message{std::string(300, 'a'), relay::Opcode::text};
        peer.channel().send(message.frame(peer.window_bits()), nullptr);
    }
    std::array<char, 1024> space{};
    std::size_t message_size = 0;
    while (open) {
        const auto size = co_await peer.read_some(space);
        open = size.has_value();
        message_size += size.value_or(0);
        CONDUCTOR_CHECK(message_size <= 32768);
        if (open && peer.message_done()) message_size = 0;
    }
    co_await peer.channel().linger();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const auto input =
        std::string_view{reinterpret_cast<const char*>(data), size}.substr(0, fuzz::Feeder::max_bytes);
    const auto end = input.find("\r\n\r\n");
    fuzz::Feeder client;
    // A client sends frames only after the response. The relay drops what arrives with the request.
    std::string_view frames;
    if (end == std::string_view::npos) {
        client.finish(input);
    } else {
        client.send(input.substr(0, end + 4));
        frames = input.substr(end + 4);
    }
    client.run([&](tcp::socket socket) { return serve(std::move(socket), client, frames); });
    return 0;
}
