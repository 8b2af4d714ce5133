// Logs the events of the RPC server, including an audit line for each call that changes the conductor's state.
// Any thread.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>

#include "core/conductor/rpc/observer.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::daemon {

class RpcLog final : public rpc::RpcObserver {
public:
    void call_answered(const rpc::CallRecord& record) override;
    void commit_begins(BlockNumber number, const BlockHash& hash) override;
    void commit_answered(const rpc::CommitRecord& record) override;
    void body_refused(std::uint64_t declared, std::uint64_t limit) override;
    void connection_refused() override;

private:
    /// Limits one line about failed commits. A node may repeat such a commit a thousand times a second.
    class Allowance {
    public:
        /// The number of lines that were left out since the last one; empty if this one must be left out too.
        [[nodiscard]] std::optional<std::uint64_t> take(Instant now);

    private:
        std::mutex mutex_;
        std::optional<Instant> period_began_;
        std::uint64_t taken_{0};
        std::uint64_t left_out_{0};
    };
    Allowance served_lines_;
    Allowance commit_lines_;
};

}  // namespace conductor::daemon
