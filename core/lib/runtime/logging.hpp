// The process-wide logger. A line has a constant message and key-value fields:
// `logging::info("stepped down", {{"term", term}, {"why", why}});`
//
// Use `error` if an operator must act, `warn` for a degraded state that should recover, `info` for a change of
// role, membership or block production, and `debug` for single messages. Never log a secret or a payload; pass
// URLs through masked_url(). Any thread; lines never interleave. A line below the level costs one relaxed load
// and is not formatted.
#pragma once

#include <atomic>
#include <functional>
#include <initializer_list>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/lib/base/log_line.hpp"
#include "core/lib/runtime/log_format.hpp"

namespace conductor::logging {

struct Options {
    Level level{Level::info};
    Format format{Format::text};
    bool color{false};
    bool pid{false};
    bool priorities{false};  ///< each line begins with its syslog priority, which journald takes off
};

/// Whether standard output is the stream that systemd has connected to its journal.
[[nodiscard]] bool stdout_is_journal();

/// The destination of log lines. `line` ends with `\n`. Calls do not overlap.
using Sink = std::function<void(std::string_view line)>;

/// Writes to standard output. If the reader has exited or hangs, lines are dropped, because the Raft thread
/// logs too and must not block on a full pipe. For one logger at a time.
void write_to_stdout(std::string_view line) noexcept;

class Logger {
public:
    using Now = std::function<LogTime()>;

    Logger(Options options, Sink sink, Now now = std::chrono::system_clock::now);

    [[nodiscard]] bool enabled(Level level) const noexcept {
        return level >= level_.load(std::memory_order_relaxed);
    }
    void log(Level level, std::string_view message, FieldSpan fields);
    void log(Level level, std::string_view message, std::initializer_list<Field> fields = {}) {
        log(level, message, FieldSpan{fields.begin(), fields.size()});
    }
    void log(const DeferredLine& line);

    void set_level(Level level) noexcept { level_.store(level, std::memory_order_relaxed); }

private:
    void write(const Line& line);

    std::atomic<Level> level_;
    const Style style_;
    const bool priorities_;
    const Sink sink_;
    const Now now_;
    std::mutex mutex_;  // keeps lines whole and in time order; guards the two members below
    TerminalPadding padding_;
    std::string text_;
};

/// The process-wide logger. Before configure() it has op-conductor's defaults: text on standard output, level
/// `info`, colour on a terminal. It is never destroyed, so destructors of static objects can log.
[[nodiscard]] Logger& global() noexcept;
/// Replaces the process-wide logger. The old one stays alive for calls in progress.
void configure(const Options& options);

inline bool enabled(Level level) noexcept {
    return global().enabled(level);
}
inline void log(Level level, std::string_view message, std::initializer_list<Field> fields = {}) {
    if (auto& logger = global(); logger.enabled(level)) logger.log(level, message, fields);
}
inline void trace(std::string_view message, std::initializer_list<Field> fields = {}) {
    log(Level::trace, message, fields);
}
inline void debug(std::string_view message, std::initializer_list<Field> fields = {}) {
    log(Level::debug, message, fields);
}
inline void info(std::string_view message, std::initializer_list<Field> fields = {}) {
    log(Level::info, message, fields);
}
inline void warn(std::string_view message, std::initializer_list<Field> fields = {}) {
    log(Level::warn, message, fields);
}
inline void error(std::string_view message, std::initializer_list<Field> fields = {}) {
    log(Level::error, message, fields);
}
inline void crit(std::string_view message, std::initializer_list<Field> fields = {}) {
    log(Level::crit, message, fields);
}

/// For tests: collects all lines from `level` up, in logfmt, during its lifetime. Only one at a time.
class Capture {
public:
    explicit Capture(Level level = Level::trace);
    ~Capture();
    Capture(const Capture&) = delete;
    Capture& operator=(const Capture&) = delete;

    [[nodiscard]] std::vector<std::string> lines() const;
    [[nodiscard]] bool contains(std::string_view part) const;

private:
    void append(std::string_view line);

    mutable std::mutex mutex_;  // the test reads while other threads log
    std::vector<std::string> lines_;
    Logger logger_;
    Logger* before_;
};

}  // namespace conductor::logging
