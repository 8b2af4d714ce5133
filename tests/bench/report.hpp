// Statistics and output of the benchmarks: one JSON line for each case, then a table.
#pragma once

#include <string>
#include <vector>

namespace conductor::bench {

[[nodiscard]] double quantile(std::vector<double> values, double q);

/// Samples of one case, gathered round by round.
struct Series {
    std::vector<double> all;            ///< ms
    std::vector<double> round_medians;  ///< ms
    void add_round(const std::vector<double>& samples);
    [[nodiscard]] double p50() const { return quantile(all, 0.5); }
    [[nodiscard]] double p99() const { return quantile(all, 0.99); }
    /// Largest minus smallest round median, over the median of all.
    [[nodiscard]] double spread() const;
};

struct Row {
    std::string bench;
    std::string name;
    Series subject;
    Series floor;  ///< empty: there is none
};
void print(const Row& row);
void print_table(const std::vector<Row>& rows);

/// Prints the reason and exits with code 1.
[[noreturn]] void fail(const std::string& why);

/// Where the build put the daemon: beside this program.
[[nodiscard]] std::string daemon_program();

/// The op-conductor in the folder `programs`, the value of --programs, or else in that of CONDUCTOR_PROGRAMS.
/// Empty if no folder is named, or `none`. Exits if a named folder lacks the program.
[[nodiscard]] std::string op_conductor_program(const std::string& programs);
inline constexpr const char* without_op_conductor =
    "op-conductor is not measured: name its folder with --programs DIR or CONDUCTOR_PROGRAMS";

[[nodiscard]] std::vector<double> medians(const std::vector<Series>& series);

}  // namespace conductor::bench
