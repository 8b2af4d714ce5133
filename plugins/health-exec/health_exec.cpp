// A health check that runs a program. Exit codes 0 to 3 mean healthy, degraded, unhealthy and unknown. Use it
// for code that should not run inside the daemon's process.
#include <sys/stat.h>
#include <unistd.h>
#include <conductor/cpp/health_check.hpp>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <vector>

#include "plugins/health-exec/child.hpp"

namespace {

using conductor::Failure;
using conductor::Finding;

constexpr std::uint64_t margin_ns = 50'000'000;

// The result must be returned before the deadline, or the host drops it.
std::uint64_t kill_at(std::uint64_t deadline_ns, std::uint64_t now_ns) {
    if (deadline_ns <= now_ns) return now_ns;
    return deadline_ns - std::min(margin_ns, (deadline_ns - now_ns) / 10);
}

std::string trimmed(std::string text) {
    while (!text.empty() && (text.back() == '\n' || text.back() == ' ')) text.pop_back();
    return text;
}

}  // namespace

class Exec final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"io.conductord.exec", "Program", "0.3.0",
                                            "Runs a program and checks its exit code"};
    static constexpr std::array options{
        conductor::live(conductor::required(conductor::list_of(conductor::option_string(
            "command", nullptr, "absolute path of the program, then its arguments; no shell")))),
        conductor::live(conductor::list_of(conductor::option_string(
            "environment", nullptr, "NAME=value besides PATH and CONDUCTOR_INSTANCE; nothing is inherited")))};
    static constexpr std::array<const char*, 4> reasons{"exec.degraded", "exec.unhealthy", "exec.unknown",
                                                        nullptr};

    explicit Exec(conductor::Host host)
        : host_{host}, command_{host.strings("command")}, environment_{host.strings("environment")} {
        if (command_.empty() || command_.front().empty() || command_.front().front() != '/')
            throw Failure(CONDUCTOR_BAD_CONFIG, "command: the program must be an absolute path");
        environment_.insert(environment_.begin(), "PATH=/usr/local/bin:/usr/bin:/bin");
        environment_.push_back("CONDUCTOR_INSTANCE=" + host.instance());
    }

    Finding judge(const conductor_call& call) override {
        refuse_untrusted_program();
        const auto end = run_child(
            {command_, environment_, kill_at(call.deadline_ns, host_.monotonic_ns()), call.cancel_fd});
        auto output = trimmed(end.output);
        switch (end.how) {
            case ChildResult::How::exited:
                return finding(end.code, std::move(output));
            case ChildResult::How::signalled:
                throw Failure(CONDUCTOR_REMOTE_ERROR,
                              command_.front() + " was ended by signal " + std::to_string(end.code));
            case ChildResult::How::timed_out:
                throw Failure(CONDUCTOR_TIMED_OUT, command_.front() + " did not end in time and was killed");
            case ChildResult::How::cancelled:
                throw Failure(CONDUCTOR_CANCELLED, command_.front() + " was killed");
            case ChildResult::How::not_started:
                break;
        }
        throw Failure(CONDUCTOR_BAD_CONFIG, command_.front() + ": " + std::strerror(end.code));
    }

private:
    [[nodiscard]] Finding finding(int code, std::string output) const {
        switch (code) {
            case 0:
                return Finding::healthy();
            case 1:
                return Finding::degraded("exec.degraded", std::move(output));
            case 2:
                return Finding::unhealthy("exec.unhealthy", std::move(output));
            case 3:
                return Finding::unknown("exec.unknown", std::move(output));
            default:
                throw Failure(
                    CONDUCTOR_REMOTE_ERROR,
                    command_.front() + " exited with " + std::to_string(code) + ", expected 0 to 3: " + output);
        }
    }

    // The program runs with the daemon's privileges, so no other user may be able to modify it.
    void refuse_untrusted_program() const {
        const auto& program = command_.front();
        struct stat st{};
        if (::stat(program.c_str(), &st) != 0)
            throw Failure(CONDUCTOR_BAD_CONFIG, program + ": " + std::strerror(errno));
        if (st.st_uid != 0 && st.st_uid != ::geteuid())
            throw Failure(CONDUCTOR_BAD_CONFIG, program + ": is owned by uid " + std::to_string(st.st_uid) +
                                                    "; fix it with: chown root:root " + program);
        if ((st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
            throw Failure(CONDUCTOR_BAD_CONFIG, program +
                                                    ": is writable by group or others; fix it "
                                                    "with: chmod go-w " +
                                                    program);
        std::error_code error;
        refuse_writable_directories(program);
        refuse_writable_directories(std::filesystem::canonical(program, error));
    }

    // A user who can write to a directory can replace the program, for example by /bin/true.
    static void refuse_writable_directories(std::filesystem::path at) {
        while (at.has_parent_path() && at != at.root_path()) {
            at = at.parent_path();
            struct stat st{};
            if (::stat(at.c_str(), &st) != 0)
                throw Failure(CONDUCTOR_BAD_CONFIG, at.string() + ": " + std::strerror(errno));
            if ((st.st_mode & (S_IWGRP | S_IWOTH)) != 0 && (st.st_mode & S_ISVTX) == 0)
                throw Failure(CONDUCTOR_BAD_CONFIG,
                              at.string() +
                                  ": a directory above the program is writable by group or others; "
                                  "fix it with: chmod go-w " +
                                  at.string());
        }
    }

    conductor::Host host_;
    std::vector<std::string> command_;
    std::vector<std::string> environment_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(Exec)
