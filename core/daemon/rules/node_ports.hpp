// The surroundings of the rules that watch the node: NodeWatch and ReorganisationFollower. The daemon and the
// simulator implement them. One thread. Each callback runs once and in bounded time, unless the process is
// stopping. Pure.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "core/conductor/control/ancestry.hpp"
#include "core/conductor/payload/envelope.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::daemon {

class Clock {
public:
    virtual ~Clock() = default;
    [[nodiscard]] virtual Instant now() const = 0;
    virtual void after(Duration delay, std::function<void()> action) = 0;
};

/// What the driver knows of blocks that the chain's protocol has decided on.
struct Evidence {
    std::optional<control::Head>
        own_head{};                          ///< set if the node has dropped its newest block for this ancestor
    std::optional<control::Head> settled{};  ///< the newest block that the protocol itself has derived
    bool of_protocol{true};                  ///< false: the driver cannot tell why the node is at `own_head`
};

class NodeQueries {
public:
    using PayloadDone = std::function<void(Result<payload::Envelope, ErrorText>)>;
    virtual ~NodeQueries() = default;
    /// The newest block of the execution client; empty if the query fails.
    virtual void read_head(Duration limit, std::function<void(std::optional<control::Link>)> done) = 0;
    /// As control::AskBlock.
    virtual void read_block(BlockNumber number, std::function<void(control::Answer)> done) = 0;
    /// `newest` is a result of read_head(). Empty if the query fails.
    virtual void read_evidence(const control::Link& newest,
                               std::function<void(std::optional<Evidence>)> done) = 0;
    /// The payload's hash is verified.
    virtual void read_payload(const control::Head& block, PayloadDone done) = 0;
};

}  // namespace conductor::daemon
