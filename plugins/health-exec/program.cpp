#include "plugins/health-exec/program.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "plugins/health-exec/child.hpp"

namespace {

using conductor::Failure;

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

// A user who can write to a directory can replace the program, for example by /bin/true.
void refuse_writable_directories(std::filesystem::path at) {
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

// The program runs with the daemon's privileges, so no other user may be able to modify it.
void refuse_untrusted_program(const std::string& program) {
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

}  // namespace

Program::Program(conductor::Host host)
    : host_{host}, command_{host.strings("command")}, environment_{host.strings("environment")} {
    if (command_.empty() || command_.front().empty() || command_.front().front() != '/')
        throw Failure(CONDUCTOR_BAD_CONFIG, "command: the program must be an absolute path");
    environment_.insert(environment_.begin(), "PATH=/usr/local/bin:/usr/bin:/bin");
    environment_.push_back("CONDUCTOR_INSTANCE=" + host.instance());
}

Program::Exit Program::run(const conductor_call& call, const std::vector<std::string>& more) const {
    refuse_untrusted_program(path());
    auto command = command_;
    command.insert(command.end(), more.begin(), more.end());
    const auto end =
        run_child({command, environment_, kill_at(call.deadline_ns, host_.monotonic_ns()), call.cancel_fd});
    switch (end.how) {
        case ChildResult::How::exited:
            return {end.code, trimmed(end.output)};
        case ChildResult::How::signalled:
            throw Failure(CONDUCTOR_REMOTE_ERROR, path() + " was ended by signal " + std::to_string(end.code));
        case ChildResult::How::timed_out:
            throw Failure(CONDUCTOR_TIMED_OUT, path() + " did not end in time and was killed");
        case ChildResult::How::cancelled:
            throw Failure(CONDUCTOR_CANCELLED, path() + " was killed");
        case ChildResult::How::not_started:
            break;
    }
    throw Failure(CONDUCTOR_BAD_CONFIG, path() + ": " + std::strerror(end.code));
}
