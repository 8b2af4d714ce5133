// A real conductord (or another program of this project) as a child process, for integration tests.
// It never outlives its owner: the destructor kills it by process id. Output goes to a file that can be
// read while the process runs. Blocking; one thread.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace conductor::test {

/// The timeout for an expected event. It ends a hang and does not measure speed.
constexpr std::chrono::seconds time_limit{30};

struct Launch {
    std::filesystem::path program;
    std::vector<std::string> arguments;
    /// The whole environment of the child. LD_PRELOAD is the path of one library.
    std::map<std::string, std::string> environment;
    std::filesystem::path output;  ///< standard output and error, appended
};

class DaemonProcess {
public:
    explicit DaemonProcess(const Launch& launch);
    /// Kills the process, and copies its output below the folder in CONDUCTOR_TEST_LOGS if that is set.
    ~DaemonProcess();
    DaemonProcess(DaemonProcess&& other) noexcept;
    DaemonProcess& operator=(DaemonProcess&&) = delete;

    [[nodiscard]] pid_t pid() const noexcept { return pid_; }
    void signal(int number) const;
    /// Sends SIGSTOP and waits until the process has stopped. If another program has stopped it, this first
    /// waits for that program's SIGCONT, which would end the freeze early. Throws after `time_limit`.
    void freeze() const;
    /// Exit code, or 128 + signal; nothing if it still runs after `limit`.
    [[nodiscard]] std::optional<int> wait(std::chrono::milliseconds limit);
    [[nodiscard]] bool running();
    /// SIGKILL, and waits until it is gone.
    void kill_hard();
    /// The output of this run of the process.
    [[nodiscard]] std::string output() const;
    /// For the message of a test that fails: whether it runs or how it ended, and its last_lines().
    [[nodiscard]] std::string state_and_log();
    /// The first line of output() that contains `text`, once it is there; nothing after `limit`, or when the
    /// process has ended without it.
    [[nodiscard]] std::optional<std::string> line_with(const std::string& text,
                                                       std::chrono::milliseconds limit);

private:
    std::filesystem::path output_;
    std::uintmax_t output_start_{0};
    pid_t pid_{-1};
    std::optional<int> status_;
};

/// The last twenty lines, with long ones shortened, because test reports truncate long messages.
[[nodiscard]] std::string last_lines(const std::string& text);

/// A directory under the system's temporary one that is removed with its owner.
class TempDir {
public:
    explicit TempDir(const std::string& name);
    ~TempDir();
    TempDir(const TempDir&) = delete;
    TempDir& operator=(const TempDir&) = delete;
    [[nodiscard]] const std::filesystem::path& path() const noexcept { return path_; }

private:
    std::filesystem::path path_;
};

}  // namespace conductor::test
