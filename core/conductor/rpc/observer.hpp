// Events of the RPC server, for metrics and logs. Called concurrently on network threads; must not block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/lib/base/clock.hpp"
#include "core/lib/base/ordinal.hpp"
#include "core/lib/http/gate.hpp"
#include "core/lib/http/server_observer.hpp"

namespace conductor::rpc {

/// A completed call. `method` is a registered name, `unknown`, or empty for an invalid request. That bounds the
/// number of metric labels; op-conductor uses any name that a client sends. The views are valid only during the
/// observer's call.
struct CallRecord {
    std::string_view method;
    std::string_view method_as_sent;  ///< of any length
    std::string_view id;              ///< JSON as it was sent
    std::string_view params;          ///< JSON as it was sent; empty if absent or for a commit
    std::string_view error;           ///< empty on success
    std::string_view peer;            ///< `host:port` of the client
    std::string_view caller;          ///< the name of its credential; may be empty
    bool is_write{false};             ///< the method has Access::write
    Duration took{};
    std::size_t params_bytes{0};
    std::size_t result_bytes{0};
    std::optional<int> error_code;
    bool notification{false};
    bool call_lost{false};  ///< see RpcError
};

enum class CommitVia : std::uint8_t { json, binary };

/// A payload that was passed to Raft.
struct CommitRecord {
    CommitVia via{CommitVia::json};
    BlockNumber number;
    BlockHash hash;  ///< as its sender claims it
    Duration took{};
    std::size_t bytes{0};    ///< as SSZ
    std::string_view error;  ///< empty on success
};

class RpcObserver : public http::ServerObserver {
public:
    virtual void call_answered(const CallRecord&) {}
    virtual void caller_refused(const http::Refusal&) {}
    /// The time that the conversion of a payload to SSZ took; zero if it arrived as SSZ.
    virtual void payload_transcoded(Duration) {}
    virtual void commit_begins(BlockNumber, const BlockHash&) {}
    virtual void commit_answered(const CommitRecord&) {}
};

}  // namespace conductor::rpc
