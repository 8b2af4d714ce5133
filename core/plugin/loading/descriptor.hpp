// A validated copy of the descriptor that a library declares for one plugin. The rest of the host reads this
// copy and never the library's own tables. Any thread.
#pragma once

#include <conductor/plugin.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/lib/base/result.hpp"

namespace conductor::plugin {

enum class OptionType : std::uint8_t {
    boolean = CONDUCTOR_BOOL,
    integer = CONDUCTOR_INT,
    real = CONDUCTOR_REAL,
    string = CONDUCTOR_STRING,
    duration = CONDUCTOR_DURATION,
    bytes = CONDUCTOR_BYTES,
    choice = CONDUCTOR_CHOICE,
    endpoint = CONDUCTOR_ENDPOINT,
};

struct OptionSpec {
    std::string key;
    std::string summary;
    std::optional<std::string> fallback;  ///< default, in the syntax of the configuration file
    std::vector<std::string> choices;
    std::int64_t min{1};
    std::int64_t max{0};  ///< if below `min`, there are no bounds
    OptionType type{OptionType::string};
    bool required{false};
    bool secret{false};
    bool live{false};  ///< a reload can change it
    bool list{false};
};

struct MetricSpec {
    std::string name;
    std::string summary;
    std::string label;  ///< empty: none
    bool counter{false};
};

struct Descriptor {
    std::string id;
    std::string kind;
    std::string name;
    std::string version;
    std::string summary;
    std::vector<OptionSpec> options;
    std::vector<MetricSpec> metrics;
    std::vector<std::string> reasons;
    std::chrono::nanoseconds interval{0};  ///< requested time between checks; 0: the host's default
    std::chrono::nanoseconds timeout{0};
    bool single{false};  ///< CONDUCTOR_SINGLE: a reload stops the old instance before it creates the new one

    /// The requested interval, clamped to 100 ms … 1 h, or `fallback` if the plugin requests none.
    [[nodiscard]] std::chrono::nanoseconds interval_or(std::chrono::nanoseconds fallback) const noexcept;
    /// The requested timeout, clamped to 10 ms … 60 s, or `fallback` if the plugin requests none.
    [[nodiscard]] std::chrono::nanoseconds timeout_or(std::chrono::nanoseconds fallback) const noexcept;
    [[nodiscard]] const OptionSpec* option(std::string_view key) const noexcept;
    [[nodiscard]] const MetricSpec* metric(std::string_view name) const noexcept;
    /// `reported` if it is a declared reason, otherwise `other`. This limits the values of the metric label.
    [[nodiscard]] std::string reason_or_other(std::string_view reported) const;
};

/// Fails if the table is smaller than in ABI 0.1, lacks a name, or has an unknown option type or an unknown
/// flag in bits 0 to 15.
[[nodiscard]] Result<Descriptor, ErrorText> read_descriptor(const conductor_descriptor& table);

}  // namespace conductor::plugin
