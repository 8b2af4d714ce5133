#include "tests/integration/faulty_member.hpp"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <stdexcept>

namespace conductor::test {
namespace {

std::string bytes_of(const wire::Reply& reply) {
    return std::string{as_text(wire::encode(reply).span())};
}

wire::Reply correct_reply(const wire::Request& request, const consensus::Sender& self) {
    const auto rpc = wire::rpc_of(request);
    if (const auto* append = std::get_if<wire::AppendEntries>(&request)) {
        consensus::AppendReply reply;
        reply.term = append->term;
        reply.success = true;
        reply.last_log = LogIndex{append->prev_index.value() + append->entries.size()};
        return wire::reply_of(self, rpc, reply);
    }
    consensus::VoteReply refusal;
    if (const auto* vote = std::get_if<wire::RequestVote>(&request)) refusal.term = vote->term;
    if (const auto* vote = std::get_if<wire::RequestPreVote>(&request)) {
        refusal.ballot = consensus::Ballot::pre_vote;
        refusal.term = vote->term;
    }
    if (rpc == wire::Rpc::request_vote || rpc == wire::Rpc::request_pre_vote)
        return wire::reply_of(self, rpc, refusal);
    return wire::reply_of(self, rpc, consensus::ErrorReply{"not today"});
}

}  // namespace

FaultyMember::FaultyMember(std::string id) : id_{std::move(id)} {
    listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in here{};
    here.sin_family = AF_INET;
    here.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t length = sizeof here;
    if (::bind(listener_, reinterpret_cast<const sockaddr*>(&here), sizeof here) != 0 ||
        ::listen(listener_, 64) != 0)
        throw std::runtime_error("no port for the faulty member");
    ::getsockname(listener_, reinterpret_cast<sockaddr*>(&here), &length);
    address_ = "127.0.0.1:" + std::to_string(ntohs(here.sin_port));
    accepting_ = std::thread{[this] { accept(); }};
}

FaultyMember::~FaultyMember() {
    ending_.store(true);
    accepting_.join();
    for (auto& thread : serving_) thread.join();
    ::close(listener_);
}

void FaultyMember::accept() {
    while (!ending_.load()) {
        pollfd readable{listener_, POLLIN, 0};
        if (::poll(&readable, 1, 50) <= 0) continue;
        const int socket = ::accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
        if (socket >= 0) serving_.emplace_back([this, socket] { serve(socket); });
    }
}

void FaultyMember::serve(int socket) {
    wire::RequestDecoder decoder;
    std::vector<std::uint8_t> received;
    std::string held;
    const auto generation = generation_.load();
    while (!ending_.load() && generation == generation_.load()) {
        pollfd readable{socket, POLLIN, 0};
        const int ready = ::poll(&readable, 1, 100);
        if (ready == 0 && !held.empty()) send_reply(socket, std::exchange(held, {}), Behavior::correct);
        if (ready <= 0) continue;
        std::uint8_t bytes[65536];
        const auto got = ::recv(socket, bytes, sizeof bytes, 0);
        if (got <= 0) break;
        received.insert(received.end(), bytes, bytes + got);
        while (!received.empty()) {
            const auto framed = decoder.advance(Bytes::adopt(received));
            if (!framed || !*framed) break;
            received.erase(received.begin(),
                           received.begin() + static_cast<std::ptrdiff_t>((*framed)->consumed));
            ++requests_;
            const auto behavior = behavior_.load();
            const auto response = answer((*framed)->message, behavior, held);
            if (!response.empty()) send_reply(socket, response, behavior);
            if (behavior == Behavior::truncated) ::shutdown(socket, SHUT_RDWR);
        }
    }
    ::close(socket);
}

std::string FaultyMember::answer(const wire::Request& request, Behavior behavior, std::string& held) {
    const auto correct = bytes_of(correct_reply(request, {ServerId{id_}, address_}));
    switch (behavior) {
        case Behavior::silent:
            return {};
        case Behavior::truncated:
            return correct.substr(0, correct.size() / 2);
        case Behavior::wrong_type:
            return "\xa0\x81\xa4"
                   "Term"
                   "\xa4"
                   "four";
        case Behavior::nested:
            return "\xa0" + std::string(1200, '\x91');
        case Behavior::garbage:
            return "\xc1\xff\x00\x13 HTTP/1.1 400 Bad Request\r\n\r\n";
        case Behavior::swapped:
            if (!held.empty()) return correct + std::exchange(held, {});
            held = correct;
            return {};
        case Behavior::correct:
        case Behavior::endless:
        case Behavior::slow:
            break;
    }
    return std::exchange(held, {}) + correct;
}

void FaultyMember::send_reply(int socket, const std::string& bytes, Behavior behavior) {
    const auto send = [&](const char* data, std::size_t size) {
        return ::send(socket, data, size, MSG_NOSIGNAL) == static_cast<ssize_t>(size);
    };
    if (behavior == Behavior::slow) {
        for (const auto byte : bytes)
            for (int tenth = 0; tenth < 10; ++tenth) {
                if (ending_.load() || behavior_.load() != Behavior::slow) return;
                if (tenth == 0 && !send(&byte, 1)) return;
                std::this_thread::sleep_for(std::chrono::milliseconds{100});
            }
        return;
    }
    if (behavior == Behavior::endless) {
        const std::string text(65536, 'a');
        if (!send("\xdb\xff\xff\xff\xff", 5)) return;
        while (!ending_.load() && behavior_.load() == Behavior::endless && send(text.data(), text.size()))
            continue;
        return;
    }
    (void)send(bytes.data(), bytes.size());
}

}  // namespace conductor::test
