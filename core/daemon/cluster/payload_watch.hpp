// What this member knows of payloads that it cannot decode or verify, for `conductor_status` and the metrics
// (docs/upgrade.md#before-a-hard-fork). Core thread, except for refused().
#pragma once

#include <array>
#include <boost/asio/any_io_executor.hpp>
#include <mutex>
#include <optional>
#include <string>

#include "core/conductor/chain_log/chain_log.hpp"
#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/report/report.hpp"
#include "core/conductor/rpc/commit_handler.hpp"
#include "core/daemon/cluster/hash_check.hpp"
#include "core/lib/runtime/log_allowance.hpp"

namespace conductor::daemon {

class PayloadWatch {
public:
    /// `hashes` is null if they are not checked. Both outlive this object, and `side` ends before it.
    PayloadWatch(metrics::Metrics& metrics, HashCheck* hashes, boost::asio::any_io_executor side);

    /// Any thread.
    void refused(rpc::PayloadFault fault, const std::string& why);
    /// Call it once a second.
    void look(const chain_log::ChainLog& log);
    void fill(const chain_log::ChainLog& log, report::Report& report) const;

private:
    struct Refusal {
        std::string why;
        bool recent{false};  ///< it has happened since the last look
    };
    void count(const char* result, std::uint64_t times);
    void name_unknown_keys(const payload::Envelope& head);

    metrics::Metrics& metrics_;
    HashCheck* hashes_;
    boost::asio::any_io_executor side_;
    HashCheck::Stats counted_;
    BlockHash named_;  ///< the last head whose unknown keys were given to `side_`
    BlockHash head_;   ///< at the last look
    LogAllowance lines_;
    mutable std::mutex mutex_;
    std::array<Refusal, 2> refusals_;  ///< by rpc::PayloadFault
    std::vector<std::string> unknown_names_;
    bool naming_{false};
};

}  // namespace conductor::daemon
