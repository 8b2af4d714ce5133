#include "core/tools/diagnostics/probe_path.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/lib/tls/stream.hpp"
#include "core/raft/wire/message.hpp"

namespace conductor::diagnostics {

namespace asio = boost::asio;
using asio::ip::tcp;
using namespace std::chrono_literals;

namespace {

constexpr int small_segment = 536;             // every IP path carries it
constexpr std::size_t largest_segment = 9216;  // a jumbo frame; only loopback has more
constexpr std::size_t least_refusal_bytes = 50;
constexpr std::size_t spare_refusals = 25;
// Without TLS, conductord writes 16 refusals at a time and op-conductor one. Their kernel joins the writes only
// after it has sent a first congestion window of 10 packets.
constexpr std::size_t refusals_in_small_packets = 160;
// A round trip of 300 ms needs up to 1.2 s for one trial, so a working link costs one connection.
constexpr Duration head_start = 1300ms;
constexpr Duration comparison_time = 2500ms;
// A thin or lossy link is slow, but is not silent for this long while another connection works.
constexpr Duration least_silence = 1s;

tcp_info state_of(tcp::socket& socket) {
    tcp_info info{};
    socklen_t size = sizeof info;
    (void)::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
    return info;
}

void set_number(tcp::socket& socket, int level, int option, int value) {
    (void)::setsockopt(socket.native_handle(), level, option, &value, sizeof value);
}

// Votes without a protocol version. Every release of both programs refuses them before consensus sees them,
// logs nothing, and keeps the connection. The first one fills a segment.
Bytes refused_requests(const std::string& id, std::size_t segment, std::size_t count) {
    const std::array type{static_cast<std::uint8_t>(wire::Rpc::request_vote)};
    wire::msgpack::Writer out;
    for (std::size_t request = 0; request < count; ++request) {
        out.verbatim(type);
        out.map(request == 0 ? 2 : 1);
        out.raw("ID");
        out.raw(id);
        if (request > 0) continue;
        out.raw("Candidate");
        out.raw(std::string(segment, ' '));
    }
    return out.take();
}

/// One connection, on which each side sends a full segment.
class Trial {
public:
    enum class Stage : std::uint8_t { connecting, waiting, answered };

    Trial(const asio::any_io_executor& executor, const RaftPath& path)
        : path_{path}, stream_{tcp::socket{executor}} {}

    /// `segment_limit` binds both directions, because the SYN announces it. 0 leaves the size to the kernel.
    asio::awaitable<void> run(int segment_limit) {
        auto& socket = stream_.socket();
        boost::system::error_code failed;
        socket.open(path_.remote.protocol(), failed);
        if (failed) co_return;
        set_number(socket, IPPROTO_TCP, TCP_NODELAY, 1);
        if (segment_limit != 0) set_number(socket, IPPROTO_TCP, TCP_MAXSEG, segment_limit);
        const auto [error] = co_await socket.async_connect(path_.remote, asio::as_tuple(asio::use_awaitable));
        if (error) co_return;
        stage_ = Stage::waiting;
        co_await exchange();
        stage_ = Stage::answered;  // a peer that rejects the connection has answered too
    }

    [[nodiscard]] Stage stage() const { return stage_; }

    /// Still waits, and has got no packet from the peer for `least_silence`.
    [[nodiscard]] bool stalled() {
        if (stage_ != Stage::waiting) return false;
        const auto info = state_of(stream_.socket());
        return std::chrono::milliseconds{std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv)} >=
               least_silence;
    }

private:
    asio::awaitable<void> exchange() {
        if (path_.trust) {
            const auto shaken = co_await stream_.connect_to_member(path_.trust, path_.peer_id);
            if (!shaken) co_return;
        }
        const auto info = state_of(stream_.socket());
        const auto segment =
            std::min<std::size_t>(std::max(info.tcpi_snd_mss, info.tcpi_advmss), largest_segment);
        const auto count =
            segment / least_refusal_bytes + spare_refusals + (path_.trust ? 0 : refusals_in_small_packets);
        // Without TLS no id is needed, and the peer then does not count this connection as the member's.
        const auto requests = refused_requests(path_.trust ? path_.own_id : "", segment, count);
        const std::array<asio::const_buffer, 1> buffers{asio::buffer(requests.data(), requests.size())};

        // The peer's kernel joins the refusals while it waits for acknowledgements. On a short link it never
        // waits, unless this side ignores it for a moment.
        const bool holds_back = !path_.trust && std::chrono::microseconds{info.tcpi_rtt} < 20ms;
        if (holds_back) ignore_packets(true);
        const auto written = co_await stream_.write(buffers);
        if (holds_back) {
            co_await pause_for(100ms);
            ignore_packets(false);
        }
        if (written) co_await read_refusals(count);
    }

    // No ordinary packet arrives with the highest hop limit.
    void ignore_packets(bool ignore) {
        const bool v4 = path_.remote.address().is_v4();
        set_number(stream_.socket(), v4 ? IPPROTO_IP : IPPROTO_IPV6, v4 ? IP_MINTTL : IPV6_MINHOPCOUNT,
                   ignore ? 255 : 0);
    }

    // Reads all of them, because unread bytes turn the close into a reset, which op-conductor logs as an error.
    asio::awaitable<void> read_refusals(std::size_t count) {
        wire::ReplyDecoder decoder;
        std::string received;
        std::array<char, 4096> piece{};
        while (count > 0 && received.size() <= piece.size()) {
            const auto got = co_await stream_.read_some(piece);
            if (!got) co_return;
            received.append(piece.data(), *got);
            for (; count > 0; --count) {
                const auto next = decoder.advance(wire::Rpc::request_vote, Bytes{nullptr, byte_view(received)});
                if (!next) co_return;
                if (!*next) break;
                received.erase(0, (*next)->consumed);
            }
        }
    }

    const RaftPath& path_;
    tls::Stream stream_;
    Stage stage_{Stage::connecting};
};

asio::awaitable<void> wait_for_trials(const TaskGroup& trials, Instant until) {
    while (trials.size() > 0 && now() < until) co_await pause_for(20ms);
}

}  // namespace

asio::awaitable<bool> loses_large_packets(RaftPath path, Instant until) {
    const auto executor = co_await asio::this_coro::executor;
    Trial full{executor, path};
    Trial repeated{executor, path};  // chance loss must hit two connections
    Trial small{executor, path};     // a frozen process does not answer this one either
    TaskGroup trials;
    trials.spawn(executor, full.run(0));
    co_await wait_for_trials(trials, std::min(now() + head_start, until - comparison_time));
    if (trials.size() == 0) co_return false;

    trials.spawn(executor, repeated.run(0));
    trials.spawn(executor, small.run(small_segment));
    const auto end = std::min(now() + comparison_time, until);
    bool full_has_stalled = false;
    // The full ones get more time than the small one.
    while (trials.size() > 0 && now() < end - least_silence / 2) {
        full_has_stalled = full_has_stalled || full.stalled();
        co_await pause_for(20ms);
    }
    const bool small_passes = small.stage() == Trial::Stage::answered;
    co_await wait_for_trials(trials, end);
    // With tcp_mtu_probing=1 the kernel shrinks the segments after 3 s of retransmissions. That rescues the
    // first trial before the verdict, but not the second.
    const bool lost = small_passes && repeated.stage() == Trial::Stage::waiting &&
                      (full.stalled() || (full_has_stalled && repeated.stalled()));
    co_await trials.stop();
    co_return lost;
}

}  // namespace conductor::diagnostics
