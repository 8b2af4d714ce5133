// Writes the report of a plugin's crash: a line on standard error that names the instance, and a mark in a
// file. The line goes through a high-numbered descriptor, which survives a plugin that closes the low ones. The
// file and its directory are created only at a crash, so that a refused start leaves nothing behind.
#pragma once

#include <filesystem>
#include <string_view>

#include "core/lib/base/result.hpp"
#include "core/plugin/process/crash.hpp"

namespace conductor::plugin {

/// Call once at the start. If `mark_file` is empty, crashes are not counted. Fails if it could not be written.
[[nodiscard]] Result<void, ErrorText> prepare_crash_report(const std::filesystem::path& mark_file);

/// Writes `<label> <verb> in <call_name>: <cause>`, such as `… crashed in judge: abort`, and discards all later
/// log lines. Async-signal-safe.
void write_crash_report(const CrashLabel& label, std::string_view verb, std::string_view call_name,
                        std::string_view cause) noexcept;

inline constexpr std::string_view backtrace_start = "conductord: backtrace of ";
/// Writes `conductord: backtrace of SIG<signal>: <frames>`. Async-signal-safe.
void write_backtrace(std::string_view signal, std::string_view frames) noexcept;

/// Writes `line`, which must include its newline, and discards all later log lines. Async-signal-safe.
void write_last_line(std::string_view line) noexcept;

}  // namespace conductor::plugin
