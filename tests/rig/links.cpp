// links: carries IP packets between the hosts of a test, with delay, loss, a rate and a largest size. The
// argument is the descriptor of a TUN device with IFF_VNET_HDR. Each packet is read from that device and later
// written back to it. links.py starts the program, and sends these lines to its standard input:
//
//     set FROM TO DELAY_US LOSS BITS_PER_S QUEUE_US SHARED LARGEST
//     outage FROM TO DURATION_US
//     count FROM TO
//
// The answer to each line is one line with the counters of that direction. The program ends with its input.
#include <arpa/inet.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <poll.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <random>
#include <span>
#include <sstream>
#include <string>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using std::chrono::microseconds;
using std::chrono::nanoseconds;
using Address = std::uint32_t;

// A frame is a virtio_net_hdr and an IPv4 packet. The header of Linux that declares the former is not C++.
constexpr std::size_t segment_size_at = 4, ip_at = 10, source_at = ip_at + 12, target_at = ip_at + 16;
constexpr std::size_t shortest_frame = ip_at + 20, longest_frame = ip_at + 65'535;
constexpr double slowest_batched_rate = 100e6;  // a batch of 64 KB then takes 5 ms
constexpr std::size_t most_held_bytes = std::size_t{256} << 20U;

template <class Number>
Number number_at(std::span<const std::uint8_t> frame, std::size_t offset) {
    Number number{};
    std::memcpy(&number, frame.data() + offset, sizeof number);
    return number;
}

/// What a frame would be on a wire. The kernel passes up to 64 KB of one TCP connection as one frame.
struct OnWire {
    std::size_t packets, bytes, largest;
};

OnWire on_wire(std::span<const std::uint8_t> frame) {
    const std::size_t size = frame.size() - ip_at;
    const std::size_t segment = number_at<std::uint16_t>(frame, segment_size_at);
    if (segment == 0) return {1, size, size};
    const std::size_t ip_header = std::size_t{4} * (frame[ip_at] & 15U);
    const std::size_t headers = ip_header + std::size_t{4} * (frame[ip_at + ip_header + 12] >> 4U);
    const std::size_t packets = (size - headers + segment - 1) / segment;
    return {packets, size + (packets - 1) * headers, std::min(size, headers + segment)};
}

struct Direction {
    std::int64_t delay_us{0};
    double loss{0};
    double bits_per_s{0};      ///< 0: no limit
    std::int64_t queue_us{0};  ///< a packet that would leave later than this is dropped
    bool shared{false};        ///< the wire is the sender's uplink
    std::size_t largest{0};    ///< 0: no limit
    Clock::time_point outage_ends, wire_free;
    std::size_t packets{0}, bytes{0}, dropped{0}, in_flight{0}, most_in_flight{0};
};

class Links {
public:
    explicit Links(int tunnel) : tunnel_{tunnel} {}

    /// Returns false at the end of the input.
    bool step() {
        std::array<pollfd, 2> sources{{{tunnel_, POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}}};
        const nanoseconds wait = held_.empty() ? std::chrono::hours{1} : held_.begin()->first - Clock::now();
        const auto [seconds, rest] = std::lldiv(std::max<long long>(wait.count(), 0), 1'000'000'000);
        const timespec timeout{seconds, rest};
        ::ppoll(sources.data(), sources.size(), &timeout, nullptr);
        if (sources[0].revents != 0) receive();
        deliver();
        if (sources[1].revents == 0) return (sources[0].revents & ~POLLIN) == 0;
        std::string line;  // the next line comes only after the answer, so no line stays in the stream's buffer
        return std::getline(std::cin, line) && obey(line);
    }

private:
    struct Held {
        Direction* direction;
        std::size_t packets;
        std::vector<std::uint8_t> frame;
    };

    void receive() {
        for (int i = 0; i < 64; ++i) {
            const auto size = ::read(tunnel_, buffer_.data(), buffer_.size());
            if (size < 0) return;
            const auto frame = std::span{buffer_}.first(static_cast<std::size_t>(size));
            if (frame.size() >= shortest_frame && frame[ip_at] >> 4U == 4) admit(frame);
        }
    }

    void admit(std::span<const std::uint8_t> frame) {
        const auto now = Clock::now();
        const auto source = number_at<Address>(frame, source_at);
        auto& way = directions_[{source, number_at<Address>(frame, target_at)}];
        const auto wire = on_wire(frame);
        way.packets += wire.packets;
        way.bytes += wire.bytes;
        auto& wire_free = way.shared ? uplink_free_[source] : way.wire_free;
        auto sent = now;
        bool lost = now < way.outage_ends || (way.largest != 0 && wire.largest > way.largest) ||
                    held_bytes_ > most_held_bytes;
        if (!lost && way.bits_per_s > 0) {
            const nanoseconds takes{
                static_cast<std::int64_t>(8e9 * static_cast<double>(wire.bytes) / way.bits_per_s)};
            // The queue counts bytes, so a small packet may fit where a large one does not.
            lost = wire_free > now && wire_free + takes > now + microseconds{way.queue_us};
            if (!lost) sent = wire_free = std::max(wire_free, now) + takes;
        }
        if (lost || std::bernoulli_distribution{way.loss}(random_)) {
            way.dropped += wire.packets;
            return;
        }
        way.in_flight += wire.packets;
        way.most_in_flight = std::max(way.most_in_flight, way.in_flight);
        held_bytes_ += frame.size();
        held_.emplace(sent + microseconds{way.delay_us},
                      Held{&way, wire.packets, {frame.begin(), frame.end()}});
    }

    // A write runs the receiver's TCP, so after a few of them its acknowledgements must be read.
    void deliver() {
        for (int i = 0; i < 16 && !held_.empty() && held_.begin()->first <= Clock::now(); ++i) {
            const auto& [way, packets, frame] = held_.begin()->second;
            if (::write(tunnel_, frame.data(), frame.size()) < 0) way->dropped += packets;
            way->in_flight -= packets;
            held_bytes_ -= frame.size();
            held_.erase(held_.begin());
        }
    }

    // Batches save most of the processor time. Random loss and a thin link must act on single packets.
    [[nodiscard]] bool choose_batching() const {
        const bool single = std::ranges::any_of(directions_, [](const auto& entry) {
            const auto& way = entry.second;
            return way.loss > 0 || (way.bits_per_s > 0 && way.bits_per_s < slowest_batched_rate);
        });
        const unsigned long offloads = single ? 0 : TUN_F_CSUM | TUN_F_TSO4;
        return ::ioctl(tunnel_, TUNSETOFFLOAD, offloads) == 0;
    }

    bool obey(const std::string& line) {
        std::istringstream words{line};
        std::string verb;
        std::string from;
        std::string to;
        words >> verb >> from >> to;
        auto& way = directions_[{::inet_addr(from.c_str()), ::inet_addr(to.c_str())}];
        if (verb == "set") {
            words >> way.delay_us >> way.loss >> way.bits_per_s >> way.queue_us >> way.shared >> way.largest;
        } else if (verb == "outage") {
            std::int64_t duration_us = 0;
            words >> duration_us;
            way.outage_ends = Clock::now() + microseconds{duration_us};
        } else if (verb != "count") {
            words.setstate(std::ios::failbit);
        }
        if (!words || (verb == "set" && !choose_batching())) {
            std::cerr << "links: cannot carry out: " << line << '\n';
            return false;
        }
        std::cout << way.packets << ' ' << way.bytes << ' ' << way.dropped << ' ' << way.most_in_flight << '\n'
                  << std::flush;
        if (verb == "count") way.packets = way.bytes = way.dropped = way.most_in_flight = 0;
        return true;
    }

    int tunnel_;
    std::map<std::pair<Address, Address>, Direction> directions_;
    std::map<Address, Clock::time_point> uplink_free_;
    std::multimap<Clock::time_point, Held> held_;  ///< by the time of arrival
    std::size_t held_bytes_{0};
    std::vector<std::uint8_t> buffer_ = std::vector<std::uint8_t>(longest_frame);
    std::mt19937_64 random_{std::random_device{}()};
};

}  // namespace

int main(int argc, char** argv) {
    int tunnel = -1;
    if (argc == 2) std::istringstream{argv[1]} >> tunnel;
    if (::fcntl(tunnel, F_SETFL, O_NONBLOCK) != 0) {
        std::cerr << "usage: links DESCRIPTOR\n";
        return 2;
    }
    // A wire does not wait for a processor. Without the permission for this, a busy machine adds to the delay.
    const sched_param priority{.sched_priority = 1};
    ::sched_setscheduler(0, SCHED_FIFO, &priority);
    ::prctl(PR_SET_TIMERSLACK, 1UL);
    Links links{tunnel};
    while (links.step()) {
    }
    return std::cin.eof() ? 0 : 1;
}
