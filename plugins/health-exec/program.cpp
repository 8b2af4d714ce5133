#include "plugins/health-exec/program.hpp"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>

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

// Kubernetes mounts a ConfigMap read-only with mode 2777. Under systemd a read-only mount proves nothing,
// because ProtectSystem= makes the host's directories look so.
bool others_can_write(const char* path, const struct stat& st) {
    if ((st.st_mode & (S_IWGRP | S_IWOTH)) == 0) return false;
    struct statvfs mount{};
    return std::getenv("INVOCATION_ID") != nullptr || ::statvfs(path, &mount) != 0 ||
           (mount.f_flag & ST_RDONLY) == 0;
}

// The kernel's error for a missing interpreter reads as if the script were missing.
void refuse_unrunnable(const std::string& program) {
    if (::access(program.c_str(), X_OK) != 0)
        throw Failure(CONDUCTOR_BAD_CONFIG,
                      program + ": " + std::strerror(errno) + "; fix it with: chmod a+x " + program);
    if (!std::filesystem::is_regular_file(program))
        throw Failure(CONDUCTOR_BAD_CONFIG, program + ": not a regular file");
    std::array<char, 256> first_line{};
    std::ifstream{program}.get(first_line.data(), first_line.size());
    std::string line{first_line.data()};
    if (!line.starts_with("#!")) return;
    if (line.ends_with('\r')) throw Failure(CONDUCTOR_BAD_CONFIG, program + ": has the line ends of Windows");
    line.erase(0, line.find_first_not_of("#! \t"));
    const auto interpreter = line.substr(0, line.find_first_of(" \t"));
    if (::access(interpreter.c_str(), X_OK) != 0)
        throw Failure(CONDUCTOR_BAD_CONFIG, program + ": its interpreter " + interpreter + " cannot be run");
}

// A user who can write to a directory can replace the program, for example by /bin/true.
void refuse_writable_directories(std::filesystem::path at) {
    while (at.has_parent_path() && at != at.root_path()) {
        at = at.parent_path();
        struct stat st{};
        if (::stat(at.c_str(), &st) != 0)
            throw Failure(CONDUCTOR_BAD_CONFIG, at.string() + ": " + std::strerror(errno));
        if (others_can_write(at.c_str(), st) && (st.st_mode & S_ISVTX) == 0)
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
    if (others_can_write(program.c_str(), st))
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
    if (std::ranges::none_of(environment_, [](const std::string& one) { return one.starts_with("PATH="); }))
        environment_.insert(environment_.begin(), "PATH=/usr/local/bin:/usr/bin:/bin");
    environment_.push_back("CONDUCTOR_INSTANCE=" + host.instance());
    // Only a warning, because the program may be installed later, and a start must not depend on it.
    try {
        refuse_untrusted_program(path());
        refuse_unrunnable(path());
    } catch (const Failure& failure) {
        host.log(CONDUCTOR_LOG_WARN, "the program cannot run",
                 {{"err", failure.what()}, {"event", "program_unusable"}});
    }
}

Program::Exit Program::run(const conductor_call& call, const std::vector<std::string>& more) const {
    refuse_untrusted_program(path());
    refuse_unrunnable(path());
    auto command = command_;
    command.insert(command.end(), more.begin(), more.end());
    const auto end =
        run_child({command, environment_, kill_at(call.deadline_ns, host_.monotonic_ns()), call.cancel_fd});
    const auto output = trimmed(end.output);
    switch (end.how) {
        case ChildResult::How::exited:
            return {end.code, output};
        case ChildResult::How::signalled:
            throw Failure(CONDUCTOR_REMOTE_ERROR, path() + " was ended by signal " + std::to_string(end.code) +
                                                      (output.empty() ? "" : ": " + output));
        case ChildResult::How::timed_out:
            throw Failure(CONDUCTOR_TIMED_OUT, path() + " did not end in time and was killed");
        case ChildResult::How::cancelled:
            throw Failure(CONDUCTOR_CANCELLED, path() + " was killed");
        case ChildResult::How::not_started:
            break;
    }
    throw Failure(CONDUCTOR_BAD_CONFIG, path() + ": " + std::strerror(end.code));
}
