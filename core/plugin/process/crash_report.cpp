#include "core/plugin/process/crash_report.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <climits>
#include <cstring>
#include <ctime>

namespace conductor::plugin {
namespace {

// Below the usual limit of 1024 descriptors, and far above the number that the daemon uses.
constexpr int high_descriptor = 900;

int line_fd = STDERR_FILENO;
std::string_view priority;  // the prefix by which the journal knows an error
char mark_path[PATH_MAX];   // absolute; empty if crashes are not counted

/// Creates the file and its directories if needed. Async-signal-safe.
int open_mark_file() noexcept {
    char directory[PATH_MAX] = {};
    for (std::size_t i = 0; mark_path[i] != '\0'; ++i) {
        if (i > 0 && mark_path[i] == '/') ::mkdir(directory, 0750);
        directory[i] = mark_path[i];
    }
    ::close(STDIN_FILENO);  // frees a descriptor in case the plugin has leaked all others
    return ::open(mark_path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
}

// Other threads run until the process has ended. Their log lines must not follow the report.
void discard_log() noexcept {
    if (const int null = ::open("/dev/null", O_WRONLY | O_CLOEXEC); null >= 0) ::dup2(null, STDOUT_FILENO);
}

// One write(), so that lines of several threads do not mix. No allocation, no lock, no stdio.
void write_line(int fd, std::initializer_list<std::string_view> pieces) noexcept {
    char line[1024];
    std::size_t size = 0;
    for (const auto piece : pieces) size += piece.copy(line + size, sizeof line - size);
    [[maybe_unused]] const auto written = ::write(fd, line, size);
}

}  // namespace

Result<void, ErrorText> prepare_crash_report(const std::filesystem::path& mark_file) {
    if (line_fd == STDERR_FILENO)
        line_fd = std::max(STDERR_FILENO, ::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, high_descriptor));
    const char* const journal = std::getenv("JOURNAL_STREAM");
    if (struct stat st{}; journal != nullptr && ::fstat(line_fd, &st) == 0 &&
                          journal == std::to_string(st.st_dev) + ":" + std::to_string(st.st_ino))
        priority = "<3>";
    if (mark_file.empty()) return {};
    std::error_code ignored;
    const auto file = std::filesystem::absolute(mark_file, ignored);
    // The file, or else the nearest directory that exists, must be writable.
    for (auto path = file; ::access(path.c_str(), W_OK) != 0; path = path.parent_path())
        if (errno != ENOENT || !path.has_relative_path())
            return ErrorText{mark_file.string() + ": " + std::strerror(errno)};
    mark_path[file.native().copy(mark_path, sizeof mark_path - 1)] = '\0';
    return {};
}

void write_backtrace(std::string_view signal, std::string_view frames) noexcept {
    write_line(line_fd, {priority, backtrace_start, "SIG", signal, ": ", frames, "\n"});
}

void write_last_line(std::string_view text) noexcept {
    discard_log();
    write_line(line_fd, {priority, text});
}

void write_crash_report(const CrashLabel& label, std::string_view verb, std::string_view call_name,
                        std::string_view cause) noexcept {
    discard_log();
    char digits[20];
    const std::string_view now{digits, std::to_chars(digits, digits + sizeof digits, ::time(nullptr)).ptr};
    if (mark_path[0] != '\0') write_line(open_mark_file(), {now, " ", label.id(), "\n"});
    write_line(line_fd, {priority, label.line(), verb, " in ", call_name, ": ", cause, "\n"});
}

}  // namespace conductor::plugin
