#include "core/raft/transport/send_window.hpp"

#include <linux/tcp.h>  // glibc's tcp_info lacks the shortest round trip, and its header conflicts with this one
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <string_view>

namespace conductor::transport {

SendWindow send_window_of(int socket) {
    tcp_info info{};
    socklen_t size = sizeof info;
    if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
    return {.packet_bytes = info.tcpi_snd_mss,
            .packets = info.tcpi_snd_cwnd,
            .threshold = info.tcpi_snd_ssthresh,
            .has_resent = info.tcpi_total_retrans > 0,
            .round_trip = std::chrono::microseconds{info.tcpi_rtt},
            .shortest_round_trip = std::chrono::microseconds{info.tcpi_min_rtt}};
}

std::uint64_t acknowledged_bytes(int socket) {
    tcp_info info{};
    socklen_t size = sizeof info;
    return ::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 ? info.tcpi_bytes_acked : 0;
}

bool uses_bbr(int socket) {
    std::array<char, 16> name{};
    socklen_t size = name.size();
    return ::getsockopt(socket, IPPROTO_TCP, TCP_CONGESTION, name.data(), &size) == 0 &&
           std::string_view{name.data(), size}.starts_with("bbr");
}

}  // namespace conductor::transport
