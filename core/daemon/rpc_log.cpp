#include "core/daemon/rpc_log.hpp"

#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/opstack/bindings/proxy_log.hpp"

namespace conductor::daemon {

namespace {

constexpr std::size_t longest_name = 64;
constexpr std::size_t longest_params = 512;
constexpr std::string_view commit_method{"conductor_commitUnsafePayload"};
constexpr std::uint64_t failed_commit_lines = 10;
constexpr Duration failed_commit_period = std::chrono::seconds{10};

// Commits are routine, and proxied calls change the node rather than the conductor, so neither is audited.
bool is_audited(const rpc::CallRecord& record) {
    return record.is_write && record.method.starts_with("conductor_") && record.method != commit_method;
}

}  // namespace

std::optional<std::uint64_t> RpcLog::Allowance::take(Instant now) {
    const std::lock_guard lock{mutex_};
    if (!period_began_ || now - *period_began_ >= failed_commit_period) {
        period_began_ = now;
        taken_ = 0;
    }
    if (++taken_ <= failed_commit_lines) return std::exchange(left_out_, 0);
    ++left_out_;
    return std::nullopt;
}

void RpcLog::call_answered(const rpc::CallRecord& record) {
    const bool failed = record.error_code.has_value();
    if (is_audited(record))
        logging::info("operator's call", {{"method", record.method},
                                          {"params", record.params.substr(0, longest_params)},
                                          {"peer", record.peer},
                                          {"outcome", failed ? record.error : std::string_view{"done"}},
                                          {"event", "audit"}});

    opstack::log_proxied_call(record);
    const auto level = failed ? logging::Level::warn : logging::Level::debug;
    if (!logging::enabled(level)) return;
    if (failed && record.method == commit_method && !served_lines_.take(now())) return;
    const auto id = record.id.substr(0, longest_name);
    const auto served = "Served " + std::string{record.method_as_sent.substr(0, longest_name)};
    if (failed) {
        logging::warn(served,
                      {{"conn", record.peer}, {"reqid", id}, {"duration", record.took}, {"err", record.error}});
    } else {
        logging::debug(served, {{"conn", record.peer}, {"reqid", id}, {"duration", record.took}});
    }
}

void RpcLog::commit_begins(BlockNumber number, const BlockHash& hash) {
    logging::debug("committing unsafe payload", {{"number", number}, {"hash", hash}});
}

void RpcLog::commit_answered(const rpc::CommitRecord& record) {
    const bool binary = record.via == rpc::CommitVia::binary;
    if (record.error.empty()) {
        logging::debug("unsafe payload committed", {{"number", record.number},
                                                    {"hash", record.hash},
                                                    {"via", binary ? "binary" : "json"},
                                                    {"size", record.bytes},
                                                    {"duration", record.took}});
        return;
    }
    const auto left_out = commit_lines_.take(now());
    if (!left_out) return;
    const auto* message =
        binary ? "failed to commit unsafe payload (binary)" : "failed to commit unsafe payload";
    if (*left_out == 0)
        return logging::warn(message,
                             {{"err", record.error}, {"size", record.bytes}, {"event", "commit_failed"}});
    logging::warn(
        message,
        {{"err", record.error}, {"size", record.bytes}, {"repeated", *left_out}, {"event", "commit_failed"}});
}

void RpcLog::body_refused(std::uint64_t declared, std::uint64_t limit) {
    logging::warn("request body refused", {{"size", declared}, {"limit", limit}});
}

void RpcLog::connection_refused() {
    logging::warn("too many RPC connections, one was closed");
}

}  // namespace conductor::daemon
