// The cases of bench_group. Each compares its results with a required bound (`must`) and a target (`aim`).
// docs/performance.md has the current figures.
#pragma once

#include <string>
#include <vector>

#include "tests/bench/report.hpp"

namespace conductor::bench {

struct CaseOptions {
    int repetitions{0};                ///< 0: the default of the case
    double scale{1};                   ///< factor for durations and rounds
    std::vector<std::string> against;  ///< paths of other builds of conductord
    std::string op_conductor;          ///< path, or empty
    bool back_to_back{false};
    bool samples{false};  ///< print every latency
};

/// One measured value with its required bound and its target.
struct Measurement {
    std::string row;
    std::string unit;
    double value;
    double must;
    double aim;
    bool higher_is_better{false};
};

class Results {
public:
    /// Prints it at once, as one JSON line.
    void add(Measurement result);
    /// Prints the values of this build and of the other builds, in that order, and adds their ratios.
    void compare(const std::string& row, const std::string& unit, const std::vector<double>& values);
    void table() const;
    /// Whether every result meets its required bound.
    [[nodiscard]] bool good() const;

private:
    std::vector<Measurement> all_;
};

struct BenchCase {
    const char* name;
    const char* what;
    void (*run)(const CaseOptions&, Results&);
};

void breakdown_case(const CaseOptions& options, Results& results);
void growth_case(const CaseOptions& options, Results& results);
void frozen_case(const CaseOptions& options, Results& results);
void commit_case(const CaseOptions& options, Results& results);
void young_case(const CaseOptions& options, Results& results);
void failover_case(const CaseOptions& options, Results& results);
void silent_case(const CaseOptions& options, Results& results);
void production_case(const CaseOptions& options, Results& results);
void transfer_case(const CaseOptions& options, Results& results);
void throughput_case(const CaseOptions& options, Results& results);
void locked_case(const CaseOptions& options, Results& results);
void leader_case(const CaseOptions& options, Results& results);
void cost_case(const CaseOptions& options, Results& results);
void overhead_case(const CaseOptions& options, Results& results);
void scraped_case(const CaseOptions& options, Results& results);
void disk_case(const CaseOptions& options, Results& results);
void entries_case(const CaseOptions& options, Results& results);
void members_case(const CaseOptions& options, Results& results);

}  // namespace conductor::bench
