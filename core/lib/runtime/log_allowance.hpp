// Limits one kind of log line that a client or a node can cause a thousand times a second. Unlike
// LogRateLimiter it lets a few lines pass in a row, and counts the others. Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor {

class LogAllowance {
public:
    static constexpr std::uint64_t lines = 10;
    static constexpr Duration period = std::chrono::seconds{10};

    /// The number of lines that were left out since the last one; empty if this one must be left out too.
    [[nodiscard]] std::optional<std::uint64_t> take(Instant time) {
        const std::lock_guard lock{mutex_};
        if (!period_began_ || time - *period_began_ >= period) {
            period_began_ = time;
            taken_ = 0;
        }
        if (++taken_ <= lines) return std::exchange(left_out_, 0);
        ++left_out_;
        return std::nullopt;
    }

    /// Logs the line if it is allowed. The first line after a gap has the field `repeated`, before `event`.
    void log(logging::Level level, std::string_view message, logging::FieldSpan fields) {
        if (!logging::enabled(level)) return;
        const auto left_out = take(now());
        if (!left_out) return;
        std::vector<logging::Field> all(fields.begin(), fields.end());
        const bool has_event = !all.empty() && all.back().key == "event";
        if (*left_out != 0) all.insert(all.end() - (has_event ? 1 : 0), logging::Field{"repeated", *left_out});
        logging::global().log(level, message, all);
    }
    void log(logging::Level level, std::string_view message,
             std::initializer_list<logging::Field> fields = {}) {
        log(level, message, logging::FieldSpan{fields.begin(), fields.size()});
    }
    void warn(std::string_view message, std::initializer_list<logging::Field> fields = {}) {
        log(logging::Level::warn, message, fields);
    }

private:
    std::mutex mutex_;
    std::optional<Instant> period_began_;
    std::uint64_t taken_{0};
    std::uint64_t left_out_{0};
};

}  // namespace conductor
