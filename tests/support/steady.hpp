// Runs a test case that forbids an election or a gap. A stall of the machine or its disk can cause either one
// in a correct program. So the case is repeated, but only if a stall was measured shortly before that is long
// enough to explain it. One thread.
#pragma once

#include <chrono>
#include <functional>
#include <iostream>
#include <source_location>
#include <string>
#include <vector>

namespace conductor::test {

/// The shortest stall that ends a lease with the product's timeouts: 500 ms, less the 200 ms between
/// heartbeats.
constexpr std::chrono::milliseconds default_stall{300};
/// The same with patient.env. The shortest timeout is then the one that the node gives a commit.
constexpr std::chrono::milliseconds patient_stall{1000};

/// The elections and gaps of one attempt.
class Steady {
public:
    /// Records an election unless `holds`. The case continues, so that it still checks its blocks.
    void expect(bool holds, const std::string& detail = {},
                std::source_location where = std::source_location::current());
    /// Records a gap if it is longer than `limit`. Only a stall that covers the difference explains it.
    void expect_within(std::chrono::nanoseconds gap, std::chrono::milliseconds limit,
                       std::source_location where = std::source_location::current());
    /// The most by which a gap has exceeded its limit.
    [[nodiscard]] std::chrono::milliseconds excess() const noexcept { return excess_; }
    /// One line for each place whose expectation has failed.
    [[nodiscard]] const std::vector<std::string>& disruptions() const noexcept { return disruptions_; }
    /// When the first expectation has failed. The later ones may follow from it.
    [[nodiscard]] std::chrono::steady_clock::time_point noticed() const noexcept { return noticed_; }

private:
    std::chrono::steady_clock::time_point noticed_;
    std::vector<std::string> disruptions_;
    std::chrono::milliseconds excess_{0};
};

/// Runs `attempt` while it measures how long a thread oversleeps and how long a small fsync takes. If the
/// attempt records a disruption, and one stall was as long as `stall` and as the excess of every gap, it prints
/// a line "repeated: …" and runs the attempt again, at most twice. Otherwise a disruption throws
/// std::runtime_error.
///
/// `attempt` starts its own processes. It uses REQUIRE for all other assertions: an exception ends the case.
void run_steady(std::chrono::milliseconds stall, const std::function<void(Steady&)>& attempt,
                std::ostream& out = std::cout);

}  // namespace conductor::test
