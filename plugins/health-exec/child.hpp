// Runs a program without a shell, in its own process group and with only the three standard descriptors. Blocks
// until the program exits or is killed together with its children. Linux only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

struct ChildResult {
    enum class How : std::uint8_t { exited, signalled, timed_out, cancelled, not_started };
    How how{How::not_started};
    int code{0};         ///< exit code, number of the signal, or errno
    std::string output;  ///< standard output and error, cut at the limit
};

struct ChildOptions {
    std::vector<std::string> command;      ///< the first is the path of the program
    std::vector<std::string> environment;  ///< the complete environment, as `NAME=value`
    std::uint64_t deadline_ns{0};          ///< CLOCK_MONOTONIC: killed then
    int cancel_fd{-1};                     ///< killed once readable; -1: none
    std::size_t output_limit{4096};        ///< bytes
};

[[nodiscard]] ChildResult run_child(const ChildOptions& run);
