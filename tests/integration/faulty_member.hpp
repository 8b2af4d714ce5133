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
    silent,      ///< reads, and answers nothing
    truncated,   ///< half an answer, then the end
    wrong_type,  ///< numbers are texts
    nested,      ///< a thousand arrays in each other, and more
    endless,     ///< an error text that is announced as 4 GiB, and comes
    slow,        ///< a byte a second
    swapped,     ///< the second answer first
    garbage,
};

class FaultyMember {
public:
    explicit FaultyMember(std::string id);
    ~FaultyMember();
    FaultyMember(const FaultyMember&) = delete;
    FaultyMember& operator=(const FaultyMember&) = delete;

    [[nodiscard]] std::string address() const { return address_; }
    /// Ends its connections, so that it is asked again at once.
    void set_behavior(Behavior behavior) {
        behavior_.store(behavior);
        ++generation_;
    }
    /// Requests that it has read.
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
