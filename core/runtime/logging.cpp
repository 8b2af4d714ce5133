#include "core/runtime/logging.hpp"

#include <limits.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/check.hpp"

namespace conductor::logging {
namespace {

// After a longer line, the buffer is freed.
constexpr std::size_t kept_capacity = 64 * 1024;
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

LogTime system_now() {
    return std::chrono::time_point_cast<std::chrono::nanoseconds>(std::chrono::system_clock::now());
}

Style style_of(const Options& options) {
    return {options.format, options.color, options.pid ? std::int64_t{::getpid()} : 0};
}

StandardOutput& standard_output() {
    static StandardOutput sink;
    return sink;
}

// Never destroyed, see global(). The static reference keeps leak checkers from reporting it.
Logger& first() {
    static auto& logger = *[] {
        Options options;
        options.color = ::isatty(STDOUT_FILENO) == 1;
        return new Logger{options, standard_output()};
    }();
    return logger;
}

std::atomic<Logger*>& current() noexcept {
    static std::atomic<Logger*> logger{&first()};
    return logger;
}

}  // namespace

// A writable pipe accepts PIPE_BUF bytes without blocking.
void StandardOutput::write(std::string_view line) noexcept {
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

Logger::Logger(Options options, Sink& sink, Now now)
    : level_{options.level},
      style_{style_of(options)},
      sink_{sink},
      now_{now ? std::move(now) : Now{system_now}} {}

void Logger::log(Level level, std::string_view message, FieldSpan fields) {
    if (!enabled(level)) return;
    const std::lock_guard lock{mutex_};
    text_.clear();
    render(text_, Line{now_(), level, message, fields}, style_, padding_);
    const auto lost = output_state.lost.load();
    sink_.write(text_);
    if (lost != 0 && output_state.lost == lost) {  // writing works again
        output_state.lost = 0;
        text_.clear();
        const std::initializer_list<Field> facts{{"lines", lost}, {"event", "log_lines_lost"}};
        const Line line{
            now_(), Level::warn, "the log was not read, lines are lost", {facts.begin(), facts.size()}};
        render(text_, line, style_, padding_);
        sink_.write(text_);
    }
    if (text_.capacity() > kept_capacity) std::string{}.swap(text_);
}

void Logger::log(const HeldLine& line) {
    std::vector<Field> fields;
    fields.reserve(line.fields.size());
    for (const auto& [key, value] : line.fields) fields.push_back({key, Value{value}});
    log(line.level, line.message, FieldSpan{fields});
}

Logger& global() noexcept {
    return *current().load(std::memory_order_acquire);
}

void configure(const Options& options) {
    // Another thread may still use the old logger, so all loggers are kept. There are only a few.
    static auto& loggers = *new std::vector<std::unique_ptr<Logger>>;
    static std::mutex mutex;  // two threads may configure at once
    const std::lock_guard lock{mutex};
    loggers.push_back(std::make_unique<Logger>(options, standard_output()));
    current().store(loggers.back().get(), std::memory_order_release);
}

class Capture::Memory final : public Sink {
public:
    void write(std::string_view line) noexcept override {
        const std::lock_guard lock{mutex_};
        line.remove_suffix(1);
        lines_.emplace_back(line);
    }
    [[nodiscard]] std::vector<std::string> lines() const {
        const std::lock_guard lock{mutex_};
        return lines_;
    }

private:
    mutable std::mutex mutex_;  // the test reads while other threads log
    std::vector<std::string> lines_;
};

Capture::Capture(Level level)
    : memory_{std::make_unique<Memory>()},
      logger_{Options{level, Format::logfmt, false, false}, *memory_},
      before_{current().exchange(&logger_)} {}

Capture::~Capture() {
    const auto* was = current().exchange(before_);
    CONDUCTOR_CHECK(was == &logger_);
}

std::vector<std::string> Capture::lines() const {
    return memory_->lines();
}

bool Capture::contains(std::string_view part) const {
    return std::ranges::any_of(memory_->lines(),
                               [part](const auto& line) { return line.find(part) != std::string::npos; });
}

}  // namespace conductor::logging
