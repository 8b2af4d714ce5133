// Attributes crashes to plugins. A crash in a plugin ends the process; the signal handler first logs which
// instance was running and appends a mark to the file `plugin-crashes`. A third-party plugin that crashed the
// daemon twice within ten minutes is not loaded into it at the next start.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/lib/base/result.hpp"

namespace conductor::plugin {

/// Identifies a plugin in a crash report. Built in advance, because a signal handler must not allocate.
class CrashLabel {
public:
    /// `instance` is the configured name, or the library's path if no instance exists yet.
    CrashLabel(std::string_view instance, std::string_view id, std::string_view library, bool bundled = false);

    [[nodiscard]] const std::string& line() const noexcept { return line_; }
    [[nodiscard]] const std::string& id() const noexcept { return id_; }
    [[nodiscard]] std::string_view library() const noexcept { return library_; }
    [[nodiscard]] bool bundled() const noexcept { return bundled_; }

private:
    std::string line_;
    std::string id_;
    std::string library_;
    bool bundled_;
};

/// Marks the current thread as running the given plugin. Scopes may nest. `call_name` is the name of the call
/// and must be a string literal.
class CrashScope {
public:
    CrashScope(const CrashLabel& label, const char* call_name) noexcept;
    ~CrashScope();
    CrashScope(const CrashScope&) = delete;
    CrashScope& operator=(const CrashScope&) = delete;

    /// The plugin and call to blame for damage that was found after a call of `label`. If `label` is bundled
    /// and a third-party plugin is running on any thread, that plugin is blamed instead.
    static std::pair<const CrashLabel*, const char*> suspect(const CrashLabel& label, const char* call_name);

private:
    const CrashLabel& label_;
    const char* call_name_;
    const CrashLabel* label_before_;
    const char* call_before_;
};

/// Attributes faults in the code of the library that contains the address `inside` to `label`. This covers
/// threads that the plugin created, which have no CrashScope. `label` must live as long as the process.
void register_library_code(const CrashLabel& label, const void* inside);

/// Call once at the start. Reports SIGSEGV, SIGBUS, SIGFPE, SIGILL and SIGABRT with a backtrace, before their
/// default action. A plugin that calls exit() ends the process with code 1. If `mark_file` is empty, crashes
/// are not counted. Fails if `mark_file` could not be written.
[[nodiscard]] Result<void, ErrorText> install_crash_handler(const std::filesystem::path& mark_file);

/// Gives the signal handler its own stack, so that it can report a stack overflow. Each worker calls it once.
void use_alternate_stack();

/// The crashes that earlier runs of the daemon have recorded.
class CrashMarks {
public:
    static constexpr std::chrono::minutes window{10};

    /// A missing file has no marks. Malformed lines are skipped. So are marks from the future, which a wrong
    /// clock wrote: they would exclude the plugin until that time.
    static CrashMarks read(const std::filesystem::path& mark_file, std::int64_t now_unix_s);

    /// True if the last two crashes were within `window` of each other, and the last one within `window` of
    /// now. Crashes before the library's last change do not count, because that may have corrected it.
    [[nodiscard]] bool excluded(std::string_view id, std::int64_t changed_unix_s = 0) const;

private:
    std::int64_t now_{0};
    std::map<std::string, std::vector<std::int64_t>, std::less<>> crashes_;  // unix seconds, ascending
};

}  // namespace conductor::plugin
