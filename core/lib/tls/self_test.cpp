#include "core/lib/tls/self_test.hpp"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>

#include "core/lib/runtime/errno_text.hpp"
#include "core/lib/tls/session.hpp"

namespace conductor::tls {

namespace {

std::string shake_hands(const TlsTrust& trust, const std::array<int, 2>& ends) {
    using Step = TlsSession::Step;
    constexpr int most_turns = 64;  // each moves a socket's buffer, and a chain has at most 1 MiB
    TlsSession client{trust};
    TlsSession server{trust};
    client.begin_to_member(ends[0], {});
    server.begin_as_server(ends[1]);
    for (int turn = 0; turn < most_turns; ++turn) {
        const auto client_step = client.handshake();
        if (client_step == Step::broken) return client.why();
        const auto server_step = server.handshake();
        if (server_step == Step::broken) return server.why();
        if (client_step == Step::done && server_step == Step::done)
            return server.peer() ? "" : "tls: a client cannot present this certificate";
    }
    return "tls: the handshake does not end";
}

}  // namespace

std::string why_handshake_fails(const TlsTrust& trust) {
    std::array<int, 2> ends{};
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
        return "socketpair: " + errno_text({errno, boost::system::system_category()});
    auto why = shake_hands(trust, ends);
    for (const int end : ends) ::close(end);
    return why;
}

}  // namespace conductor::tls
