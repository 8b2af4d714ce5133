// The interfaces behind the host services: log, metrics, clock, role and HTTP. Any plugin thread may call them
// at any time, even from an abandoned call. Implementations must be thread-safe, and a shared_ptr keeps them
// alive until the last call has returned.
#pragma once

#include <conductor/plugin.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/conductor/metrics/metrics.hpp"
#include "core/lib/base/live.hpp"
#include "core/lib/base/log_line.hpp"
#include "core/lib/base/result.hpp"
#include "core/plugin/services/stored_blocks.hpp"

namespace conductor::plugin {

using LogLevel = logging::Level;
using LogPair = std::pair<std::string, std::string>;

class PluginLog {
public:
    virtual ~PluginLog() = default;
    /// Text is valid UTF-8 without control characters, and holds no secret.
    virtual void write(LogLevel, std::string_view /*instance*/, std::string_view /*id*/,
                       std::string_view /*message*/, std::span<const LogPair>) {}
};

using MetricSeries = metrics::PluginSeries;

class PluginMetrics {
public:
    virtual ~PluginMetrics() = default;
    virtual void gauge(const MetricSeries&, double /*value*/) {}
    virtual void count(const MetricSeries&, std::uint64_t /*delta*/) {}
};

class SystemClock {
public:
    virtual ~SystemClock() = default;
    /// CLOCK_MONOTONIC: the clock of every deadline.
    virtual std::uint64_t monotonic_ns() {
        return static_cast<std::uint64_t>(std::chrono::steady_clock::now().time_since_epoch().count());
    }
    virtual std::int64_t unix_ns() { return std::chrono::system_clock::now().time_since_epoch().count(); }
};

using SteadyTime = std::chrono::steady_clock::time_point;

/// The settings of one `[endpoints.NAME]` table.
struct HttpEndpoint {
    std::string url;
    /// Of each request. Without it the deadline of the plugin's call applies, and outside of a call 5 s.
    std::optional<std::chrono::nanoseconds> timeout{};
    std::vector<std::pair<std::string, std::string>> fields{};  ///< HTTP headers; never logged
    std::string ca{};          ///< PEM file of the trusted CAs for https; empty: the system's CAs
    std::string cert{};        ///< PEM file of the client certificate
    std::string key{};         ///< PEM file of its key; empty: the file of `cert`
    std::string token_file{};  ///< the source of the header `Authorization`
};
using HttpEndpoints = std::map<std::string, HttpEndpoint, std::less<>>;

/// The bundled HTTP check. It stands in for a program that connects only after a failover, such as op-node at
/// its signer, so an old connection must not hide an expired certificate from it.
inline constexpr std::string_view http_check_id{"io.conductord.http"};

struct HttpCall {
    std::string_view endpoint;  ///< name of an `[endpoints.…]` table, which holds URL, TLS and credentials
    std::string_view path{};    ///< extends the path and the query of the URL; empty for JSON-RPC
    std::string_view body{};    ///< JSON; empty for GET
    SteadyTime deadline{SteadyTime::max()};  ///< max: only the endpoint's timeout applies
    int cancel_fd{-1};                       ///< poll() only: readable once the call is cancelled
    std::size_t limit{0};                    ///< maximum size of the response body in bytes
    bool json_rpc{true};                     ///< a response with a status of success may still hold errors
    bool tests_certificate{false};           ///< a client certificate must pass a new handshake
};

struct HttpReply {
    int status{0};
    std::string body;                    ///< uncompressed
    std::chrono::seconds retry_after{};  ///< the pause that the server asks for
};

struct HttpError {
    /// Each value is the status that the plugin receives.
    enum class Kind : std::int8_t {
        timed_out = CONDUCTOR_TIMED_OUT,
        cancelled = CONDUCTOR_CANCELLED,
        unreachable = CONDUCTOR_UNREACHABLE,
        too_large = CONDUCTOR_TRUNCATED,
        no_endpoint = CONDUCTOR_BAD_CONFIG,
    };
    Kind kind{Kind::unreachable};
    std::string text;  ///< contains no credentials
};

/// Each function sends one request and blocks the calling thread until the response arrives.
class PluginHttp {
public:
    virtual ~PluginHttp() = default;
    [[nodiscard]] virtual HttpEndpoints endpoints() const { return {}; }
    /// The bearer tokens that are in use, which may be newer than the configuration.
    [[nodiscard]] virtual std::vector<std::string> tokens() const { return {}; }
    /// Grows whenever the endpoints may have changed.
    [[nodiscard]] virtual std::uint64_t renewals() const { return 0; }
    virtual Result<HttpReply, HttpError> post(const HttpCall&) {
        return HttpError{HttpError::Kind::no_endpoint, "there are no endpoints yet"};
    }
    virtual Result<HttpReply, HttpError> get(const HttpCall& call) { return PluginHttp::post(call); }
};

/// The defaults discard log lines and metrics, and have no endpoints.
struct Ports {
    std::shared_ptr<PluginLog> log{std::make_shared<PluginLog>()};
    std::shared_ptr<PluginMetrics> metrics{std::make_shared<PluginMetrics>()};
    std::shared_ptr<SystemClock> clock{std::make_shared<SystemClock>()};
    std::shared_ptr<PluginHttp> http{std::make_shared<PluginHttp>()};
    /// As `conductor_role` tells it.
    std::shared_ptr<std::atomic<std::uint32_t>> role{std::make_shared<std::atomic<std::uint32_t>>()};
    std::shared_ptr<StoredBlocks> stored_blocks{std::make_shared<StoredBlocks>()};
    /// See configured_secrets(). A plugin's own process gets none of them; the daemon masks its texts again.
    std::shared_ptr<Live<std::vector<std::string>>> secrets{std::make_shared<Live<std::vector<std::string>>>()};
};

}  // namespace conductor::plugin
