// The interfaces behind the host services: log, metrics, clock and HTTP. Any plugin thread may call them at any
// time, even from an abandoned call. Implementations must be thread-safe, and a shared_ptr keeps them alive
// until the last call has returned.
#pragma once

#include <conductor/plugin.h>

#include <chrono>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/log_line.hpp"
#include "core/base/result.hpp"

namespace conductor::plugin {

using LogLevel = logging::Level;
using LogPair = std::pair<std::string, std::string>;

class PluginLog {
public:
    virtual ~PluginLog() = default;
    /// Text is valid UTF-8 without control characters, and holds no secret of the instance.
    virtual void write(LogLevel level, std::string_view instance, std::string_view id, std::string_view message,
                       std::span<const LogPair> pairs) = 0;
};

/// One series: the daemon adds its prefix. `label` and `label_value` are empty where the metric has none.
struct MetricSeries {
    std::string instance;
    std::string name;
    std::string summary;
    std::string label;
    std::string label_value;
};

class PluginMetrics {
public:
    virtual ~PluginMetrics() = default;
    virtual void gauge(const MetricSeries& series, double value) = 0;
    virtual void count(const MetricSeries& series, std::uint64_t delta) = 0;
};

class PluginClock {
public:
    virtual ~PluginClock() = default;
    /// CLOCK_MONOTONIC: the clock of every deadline.
    virtual std::uint64_t monotonic_ns() = 0;
    virtual std::int64_t unix_ns() = 0;
};

using SteadyTime = std::chrono::steady_clock::time_point;

struct HttpCall {
    std::string_view endpoint;  ///< name of an `[endpoints.…]` table, which holds URL, TLS and credentials
    std::string_view path;      ///< appended to the URL unchanged; empty for JSON-RPC
    std::string_view body;      ///< JSON; empty for GET
    SteadyTime deadline{SteadyTime::max()};  ///< max: only the endpoint's timeout applies
    int cancel_fd{-1};                       ///< poll() only: readable once the call is cancelled
    std::size_t limit{0};                    ///< maximum size of the response body in bytes
};

struct HttpReply {
    int status{0};
    std::string body;  ///< uncompressed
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
class HttpPost {
public:
    virtual ~HttpPost() = default;
    virtual Result<HttpReply, HttpError> post(const HttpCall& call) = 0;
    virtual Result<HttpReply, HttpError> get(const HttpCall& call) = 0;
};

struct Ports {
    std::shared_ptr<PluginLog> log;
    std::shared_ptr<PluginMetrics> metrics;
    std::shared_ptr<PluginClock> clock;
    std::shared_ptr<HttpPost> http;
};

/// The clocks of this machine.
class SystemClock final : public PluginClock {
public:
    std::uint64_t monotonic_ns() override;
    std::int64_t unix_ns() override;
};

}  // namespace conductor::plugin
