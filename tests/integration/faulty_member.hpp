// A fake voter that gives correct or faulty responses on demand. It stores nothing, so no quorum may depend on
// it. One thread per connection; callable from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "core/raft/wire/protocol.hpp"

namespace conductor::test {

enum class Behavior : std::uint8_t {
    correct,
    silent,      ///< reads requests and never responds
    truncated,   ///< sends half a response and closes the connection
    wrong_type,  ///< sends a string in place of a number
    nested,      ///< sends 1200 nested arrays
    endless,     ///< announces an error text of 4 GiB and keeps sending it
    slow,        ///< sends one byte per second
    swapped,     ///< sends the second response before the first
    garbage,
};

class FaultyMember {
public:
    explicit FaultyMember(std::string id);
    ~FaultyMember();
    FaultyMember(const FaultyMember&) = delete;
    FaultyMember& operator=(const FaultyMember&) = delete;

    [[nodiscard]] std::string address() const { return address_; }
    /// Also closes its connections, so that the leader sends new requests at once.
    void set_behavior(Behavior behavior) {
        behavior_.store(behavior);
        ++generation_;
    }
    /// The number of requests that it has read.
    [[nodiscard]] std::uint64_t requests() const { return requests_.load(); }

private:
    void accept();
    void serve(int socket);
    /// The response bytes, possibly none. `held` keeps a deferred response.
    [[nodiscard]] std::string answer(const wire::Request& request, Behavior behavior, std::string& held);
    void send_reply(int socket, const std::string& bytes, Behavior behavior);

    std::string id_;
    std::string address_;
    std::atomic<Behavior> behavior_{Behavior::correct};
    std::atomic<std::uint64_t> generation_{0};
    std::atomic<std::uint64_t> requests_{0};
    std::atomic<bool> ending_{false};
    int listener_{-1};
    std::vector<std::thread> serving_;
    std::thread accepting_;
};

}  // namespace conductor::test
