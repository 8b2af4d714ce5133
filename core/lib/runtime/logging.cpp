#include "core/lib/runtime/logging.hpp"

#include <limits.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <list>
#include <utility>

#include "core/lib/base/check.hpp"

namespace conductor::logging {
namespace {

// After a longer line, the buffer is freed.
constexpr std::size_t kept_capacity = std::size_t{64} * 1024;
// The logger waits for a slow reader, but too briefly and rarely for a leader to lose its lease.
constexpr std::chrono::milliseconds time_limit{200};
constexpr std::chrono::seconds between_waits{2};

/// The state of standard output, shared by all loggers.
struct OutputState {
    std::chrono::steady_clock::time_point next_wait;  ///< no write waits before this time
    std::atomic<std::uint64_t> lost{0};               ///< dropped lines that have not been reported yet
    bool torn{false};                                 ///< the last line was written only in part
};
constinit OutputState output_state;

bool has_room() noexcept {
    pollfd state{STDOUT_FILENO, POLLOUT, 0};
    if (::poll(&state, 1, 0) > 0) return true;  // also on an error, which write() then reports
    const auto now = std::chrono::steady_clock::now();
    if (now < output_state.next_wait) return false;
    output_state.next_wait = now + between_waits;
    return ::poll(&state, 1, static_cast<int>(time_limit.count())) > 0;
}

// No logger is ever destroyed, because another thread may still use it. The static reference keeps leak
// checkers from reporting the loggers.
Logger* make_permanent_logger(const Options& options) {
    static auto& loggers = *new std::list<Logger>;
    static std::mutex mutex;  // two threads may configure at once
    const std::lock_guard lock{mutex};
    return &loggers.emplace_back(options, write_to_stdout);
}

std::atomic<Logger*>& current() noexcept {
    static std::atomic<Logger*> logger{make_permanent_logger({.color = ::isatty(STDOUT_FILENO) == 1})};
    return logger;
}

}  // namespace

// A child process inherits the variable, also if its output goes elsewhere.
bool stdout_is_journal() {
    const char* const stream = std::getenv("JOURNAL_STREAM");
    struct stat output{};
    return stream != nullptr && ::fstat(STDOUT_FILENO, &output) == 0 &&
           stream == std::to_string(output.st_dev) + ":" + std::to_string(output.st_ino);
}

// A writable pipe accepts PIPE_BUF bytes without blocking.
void write_to_stdout(std::string_view line) noexcept {
    const auto size = line.size();
    while (!line.empty()) {
        const auto piece = output_state.torn ? std::string_view{"\n"} : line.substr(0, PIPE_BUF);
        const auto written = has_room() ? ::write(STDOUT_FILENO, piece.data(), piece.size()) : 0;
        if (written < 0 && errno == EINTR) continue;
        if (written <= 0) {
            ++output_state.lost;
            output_state.torn = output_state.torn || line.size() < size;
            return;
        }
        if (!std::exchange(output_state.torn, false)) line.remove_prefix(static_cast<std::size_t>(written));
    }
}

Logger::Logger(Options options, Sink sink, Now now)
    : level_{options.level},
      style_{options.format, options.color, options.pid ? ::getpid() : 0},
      priorities_{options.priorities},
      sink_{std::move(sink)},
      now_{std::move(now)} {}

void Logger::write(const Line& line) {
    constexpr std::array prefixes{"<7>", "<7>", "<6>", "<4>", "<3>", "<2>"};  // sd-daemon(3), by Level
    text_.clear();
    render(text_, line, style_, padding_);
    if (priorities_) text_.insert(0, prefixes.at(static_cast<std::size_t>(line.level)));
    sink_(text_);
}

void Logger::log(Level level, std::string_view message, FieldSpan fields) {
    if (!enabled(level)) return;
    const std::lock_guard lock{mutex_};
    const auto lost = output_state.lost.load();
    write(Line{now_(), level, message, fields});
    if (lost != 0 && output_state.lost == lost) {  // writing works again
        output_state.lost = 0;
        const std::initializer_list<Field> loss_fields{{"lines", lost}, {"event", "log_lines_lost"}};
        const Line line{now_(),
                        Level::warn,
                        "the log was not read, lines are lost",
                        {loss_fields.begin(), loss_fields.size()}};
        write(line);
    }
    if (text_.capacity() > kept_capacity) std::string{}.swap(text_);
}

void Logger::log(const DeferredLine& line) {
    std::vector<Field> fields;
    fields.reserve(line.fields.size());
    for (const auto& [key, value] : line.fields) fields.push_back({key, Value{value}});
    log(line.level, line.message, FieldSpan{fields});
}

Logger& global() noexcept {
    return *current().load(std::memory_order_acquire);
}

void configure(const Options& options) {
    current().store(make_permanent_logger(options), std::memory_order_release);
}

Capture::Capture(Level level)
    : logger_{Options{level, Format::logfmt, false, false}, [this](std::string_view line) { append(line); }},
      before_{current().exchange(&logger_)} {}

Capture::~Capture() {
    const auto* was = current().exchange(before_);
    CONDUCTOR_CHECK(was == &logger_);
}

void Capture::append(std::string_view line) {
    const std::lock_guard lock{mutex_};
    lines_.emplace_back(line.substr(0, line.size() - 1));
}

std::vector<std::string> Capture::lines() const {
    const std::lock_guard lock{mutex_};
    return lines_;
}

bool Capture::contains(std::string_view part) const {
    return std::ranges::any_of(lines(),
                               [part](const auto& line) { return line.find(part) != std::string::npos; });
}

}  // namespace conductor::logging
