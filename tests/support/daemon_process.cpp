#include "tests/support/daemon_process.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <deque>
#include <fstream>
#include <sstream>
#include <stdexcept>
#include <thread>
#include <utility>

namespace conductor::test {
namespace {

using namespace std::chrono_literals;

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
    std::vector<char*> out;
    for (auto& text : texts) out.push_back(text.data());
    out.push_back(nullptr);
    return out;
}

bool is_stopped(pid_t pid) {
    std::ifstream status{"/proc/" + std::to_string(pid) + "/status"};
    for (std::string line; std::getline(status, line);)
        if (line.starts_with("State:")) return line.find("(stopped)") != std::string::npos;
    return false;
}

/// The loader splits LD_PRELOAD at spaces, but not LD_LIBRARY_PATH.
std::map<std::string, std::string> with_preload_by_name(std::map<std::string, std::string> environment) {
    const auto preload = environment.find("LD_PRELOAD");
    if (preload == environment.end()) return environment;
    const std::filesystem::path library{preload->second};
    preload->second = library.filename().string();
    environment["LD_LIBRARY_PATH"] = library.parent_path().string();
    return environment;
}

}  // namespace

DaemonProcess::DaemonProcess(const Launch& launch) : output_{launch.output} {
    std::error_code none;
    const auto size = std::filesystem::file_size(output_, none);
    output_start_ = none ? 0 : size;

    // Allocate before fork: the child of a threaded process may call only async-signal-safe functions.
    std::vector<std::string> arguments{launch.program.string()};
#ifdef CONDUCTOR_EMULATOR
    arguments.insert(arguments.begin(), {CONDUCTOR_EMULATOR});
#endif
    arguments.insert(arguments.end(), launch.arguments.begin(), launch.arguments.end());
    std::vector<std::string> environment;
    for (const auto& [name, value] : with_preload_by_name(launch.environment))
        environment.push_back(name + "=" + value);
    // These options say where reports go, so that the report of a killed daemon is not lost with its output.
    if (const char* options = std::getenv("TSAN_OPTIONS");
        options != nullptr && !launch.environment.contains("TSAN_OPTIONS"))
        environment.push_back(std::string{"TSAN_OPTIONS="} + options);
    const auto argv = pointers_to(arguments);
    const auto envp = pointers_to(environment);
    const int out = ::open(output_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (out < 0) throw std::runtime_error("cannot write " + output_.string());

    const auto parent = ::getpid();
    pid_ = ::fork();
    if (pid_ == 0) {
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (::getppid() != parent) ::_exit(127);
        ::dup2(out, 1);
        ::dup2(out, 2);
        ::execve(argv[0], argv.data(), envp.data());
        ::_exit(127);
    }
    ::close(out);
    if (pid_ < 0) throw std::runtime_error("cannot start " + launch.program.string());
}

DaemonProcess::~DaemonProcess() {
    if (pid_ <= 0) return;
    kill_hard();
    const auto* kept = std::getenv("CONDUCTOR_TEST_LOGS");
    if (kept == nullptr) return;
    std::error_code ignored;
    const auto copy = kept / output_.relative_path();
    std::filesystem::create_directories(copy.parent_path(), ignored);
    std::filesystem::copy_file(output_, copy, std::filesystem::copy_options::overwrite_existing, ignored);
}

DaemonProcess::DaemonProcess(DaemonProcess&& other) noexcept
    : output_{std::move(other.output_)},
      output_start_{other.output_start_},
      pid_{std::exchange(other.pid_, -1)},
      status_{other.status_} {}

void DaemonProcess::signal(int number) const {
    if (!status_) ::kill(pid_, number);
}

void DaemonProcess::freeze() const {
    const auto until = std::chrono::steady_clock::now() + time_limit;
    const auto await_stopped = [&](bool wanted) {
        while (is_stopped(pid_) != wanted) {
            if (std::chrono::steady_clock::now() >= until)
                throw std::runtime_error("cannot freeze the process");
            std::this_thread::sleep_for(1ms);
        }
    };
    await_stopped(false);
    signal(SIGSTOP);
    await_stopped(true);
}

std::optional<int> DaemonProcess::wait(std::chrono::milliseconds limit) {
    const auto until = std::chrono::steady_clock::now() + limit;
    while (!status_) {
        int raw = 0;
        const auto got = ::waitpid(pid_, &raw, WNOHANG);
        if (got == pid_) status_ = WIFEXITED(raw) ? WEXITSTATUS(raw) : 128 + WTERMSIG(raw);
        if (got < 0) status_ = 127;
        if (status_ || std::chrono::steady_clock::now() >= until) break;
        std::this_thread::sleep_for(2ms);
    }
    return status_;
}

bool DaemonProcess::running() {
    return !wait(0ms).has_value();
}

void DaemonProcess::kill_hard() {
    signal(SIGKILL);
    (void)wait(10s);
}

std::string DaemonProcess::output() const {
    std::ifstream in{output_, std::ios::binary};
    in.seekg(static_cast<std::streamoff>(output_start_));
    std::ostringstream text;
    text << in.rdbuf();
    return text.str();
}

std::string DaemonProcess::state_and_log() {
    const auto code = wait(0ms);
    return (code ? "ended with " + std::to_string(*code) : std::string{"still runs"}) + "\n" +
           last_lines(output());
}

std::optional<std::string> DaemonProcess::line_with(const std::string& text, std::chrono::milliseconds limit) {
    const auto until = std::chrono::steady_clock::now() + limit;
    while (true) {
        const bool ended = !running();
        std::istringstream lines{output()};
        for (std::string line; std::getline(lines, line);)
            if (line.find(text) != std::string::npos && !lines.eof()) return line;
        if (ended || std::chrono::steady_clock::now() >= until) return std::nullopt;
        std::this_thread::sleep_for(3ms);
    }
}

std::string last_lines(const std::string& text) {
    constexpr std::size_t most_lines = 20;
    constexpr std::size_t longest = 300;
    std::deque<std::string> lines;
    std::istringstream in{text};
    for (std::string line; std::getline(in, line);) {
        if (line.size() > longest) line = line.substr(0, longest) + " […]";
        lines.push_back(std::move(line));
        if (lines.size() > most_lines) lines.pop_front();
    }
    std::string out;
    for (const auto& line : lines) out += line + "\n";
    return out;
}

TempDir::TempDir(const std::string& name) {
    auto pattern = (std::filesystem::temp_directory_path() / (name + "-XXXXXX")).string();
    if (::mkdtemp(pattern.data()) == nullptr) throw std::runtime_error("cannot make a temporary directory");
    path_ = pattern;
}

TempDir::~TempDir() {
    std::error_code ignored;  // a test that made it read-only may leave it behind
    std::filesystem::remove_all(path_, ignored);
}

}  // namespace conductor::test
