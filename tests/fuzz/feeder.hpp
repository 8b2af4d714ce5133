// The peer of a socket under test. The two are a Unix pair, because TCP would run out of ports.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <string_view>

#include "core/lib/base/check.hpp"

namespace conductor::fuzz {

class Feeder {
public:
    /// The kernel surely buffers that much. The rest is not sent.
    static constexpr std::size_t max_bytes = std::size_t{64} << 10U;

    Feeder() { CONDUCTOR_CHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends_.data()) == 0); }
    ~Feeder() { ::close(ends_[0]); }
    Feeder(const Feeder&) = delete;
    Feeder& operator=(const Feeder&) = delete;

    void send(std::string_view bytes) {
        bytes = bytes.substr(0, max_bytes);
        (void)::send(ends_[0], bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    }
    /// Sends `bytes` and the end of the stream.
    void finish(std::string_view bytes) {
        send(bytes);
        ::shutdown(ends_[0], SHUT_WR);
    }

    /// Runs the coroutine `serve(socket)`, which must end by itself and without an exception. Once.
    template <class Serve>
    void run(Serve serve) {
        using boost::asio::ip::tcp;
        boost::asio::io_context context{1};
        bool ended = false;
        boost::asio::co_spawn(context, serve(tcp::socket{context, tcp::v4(), ends_[1]}),
                              [&](const std::exception_ptr& failure) { ended = !failure; });
        context.run();
        CONDUCTOR_CHECK(ended);
    }

private:
    std::array<int, 2> ends_{};
};

}  // namespace conductor::fuzz
