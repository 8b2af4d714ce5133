// Handles a commit request: decodes the JSON or SSZ payload, waits for its replication and reports errors with
// op-conductor's texts (docs/design/rpc.md#commit). Any network thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <functional>
#include <optional>
#include <string>

#include "core/conductor/control/interfaces.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/conductor/rpc/jsonrpc_frame.hpp"
#include "core/conductor/rpc/methods.hpp"
#include "core/conductor/rpc/observer.hpp"
#include "core/lib/base/bytes.hpp"
#include "core/lib/base/json_scan.hpp"

namespace conductor::rpc {

struct CommitRules {
    payload::Strictness strictness;
    bool refuse_bad_hash{false};  ///< `commit.check-hash` is `sync`; costs milliseconds per megabyte
};

/// A node whose commits are refused for one of these reasons cannot produce.
enum class PayloadFault : std::uint8_t { unknown_layout, wrong_hash };

class CommitHandler {
public:
    using Refused = std::function<void(PayloadFault fault, const std::string& why)>;
    /// `committer` and `observer` outlive the handler.
    CommitHandler(
        control::Committer& committer, RpcObserver& observer, CommitRules rules,
        Refused refused = [](PayloadFault, const std::string&) {});

    /// Stores the envelope on a quorum and returns `null`. The caller sets the timeout; a commit that timed out
    /// may still succeed. Fails with `failed to apply payload envelope…`, or with −32602 for a wrong block
    /// hash. `caller`, here and below, is the client's `host:port`.
    boost::asio::awaitable<Answer> commit(payload::Envelope envelope, CommitVia via, std::string caller);

    /// Serves `conductor_commitUnsafePayload` with the exact decoder.
    boost::asio::awaitable<Answer> commit_json(Params params, std::string caller);

    /// Serves `POST /commit-unsafe-payload`. The message of an error is the body of the 500 response.
    boost::asio::awaitable<Answer> commit_ssz(Bytes ssz, std::string caller);

private:
    control::Committer& committer_;
    RpcObserver& observer_;
    CommitRules rules_;
    Refused refused_;
};

}  // namespace conductor::rpc
