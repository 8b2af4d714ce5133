// Benchmarks a cluster of conductord processes on this machine; usage() lists the cases and options. Without a
// case it runs all. The exit code is 1 if a result misses its required bound.
#include <algorithm>
#include <array>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>

#include "tests/bench/group_cases.hpp"

namespace conductor::bench {

void Results::add(Measurement result) {
    std::printf(R"({"bench":"group","row":"%s","value":%.4f,"unit":"%s","must":%.4f,"aim":%.4f})"
                "\n",
                result.row.c_str(), result.value, result.unit.c_str(), result.must, result.aim);
    std::fflush(stdout);
    all_.push_back(std::move(result));
}

void Results::compare(const std::string& row, const std::string& unit, const std::vector<double>& values) {
    std::printf("%s: %.3f %s\n", row.c_str(), values[0], unit.c_str());
    for (std::size_t i = 1; i < values.size(); ++i) {
        std::printf("%s, build %zu: %.3f %s\n", row.c_str(), i, values[i], unit.c_str());
        add({row + " against build " + std::to_string(i), "x", values[0] / values[i], 1.03, 1});
    }
}

namespace {

bool reaches(const Measurement& one, double goal) {
    return one.higher_is_better ? one.value >= goal : one.value <= goal;
}

}  // namespace

void Results::table() const {
    std::printf("\n%-54s %12s %10s %10s  %s\n", "row", "value", "must", "aim", "");
    for (const auto& one : all_) {
        const auto* reached = reaches(one, one.aim) ? "aim" : reaches(one, one.must) ? "must" : "MISSED";
        std::printf("%-54s %9.3f %-3s %9.3f %10.3f  %s\n", one.row.c_str(), one.value, one.unit.c_str(),
                    one.must, one.aim, reached);
    }
}

bool Results::good() const {
    for (const auto& one : all_)
        if (!reaches(one, one.must)) return false;
    return true;
}

}  // namespace conductor::bench

using namespace conductor::bench;

namespace {

constexpr std::array cases{
    BenchCase{"breakdown", "the phases of one commit on leader and follower", breakdown_case},
    BenchCase{"commit", "commits against the floor and op-conductor, six sizes, JSON and binary", commit_case},
    BenchCase{"young", "the same on a log whose segments are written for the first time", young_case},
    BenchCase{"failover", "SIGKILL of the leader, until another leads and has committed", failover_case},
    BenchCase{"silent", "the leader frozen, until another leads", silent_case},
    BenchCase{"frozen", "the leader frozen, until another node produces", frozen_case},
    BenchCase{"production", "SIGKILL of the leader, until another node produces", production_case},
    BenchCase{"transfer", "a planned hand-over, until the new node's first block", transfer_case},
    BenchCase{"throughput", "commits a second of one client and of four", throughput_case},
    BenchCase{"leader", "conductor_leader beside commits", leader_case},
    BenchCase{"locked", "commits and failover with TLS and credentials, against plain", locked_case},
    BenchCase{"cost", "memory and processor of leader and followers", cost_case},
    BenchCase{"overhead", "idle memory, idle processor time and start time, against other builds",
              overhead_case},
    BenchCase{"scraped", "idle processor time and commits with a scrape each second, against other builds",
              scraped_case},
    BenchCase{"disk", "peak size of the data directory", disk_case},
    BenchCase{"growth", "latency, memory and restart time: long log, more members, large blocks", growth_case},
    BenchCase{"entries", "commits with 10 000 entries in the log against 100", entries_case},
    BenchCase{"members", "commits with five and seven members against three", members_case},
};

int usage() {
    std::fputs(
        "usage: bench_group [CASE…] [OPTION…]\n\n"
        "  --repetitions N      number of failovers, transfers or commits in a round\n"
        "  --scale F            factor for durations, rounds and warm-up\n"
        "  --against PROGRAM    commit, young, throughput, transfer, overhead, scraped: another build; "
        "repeatable\n"
        "  --programs DIR|none  commit, throughput, growth, frozen, production, transfer: the folder with\n"
        "                       op-conductor; default $CONDUCTOR_PROGRAMS\n"
        "  --samples            commit, young: print every latency, in the order of the commits\n"
        "  --back-to-back       commit, young: no pause between commits\n\n",
        stderr);
    for (const auto& one : cases) std::fprintf(stderr, "  %-12s %s\n", one.name, one.what);
    return 2;
}

}  // namespace

int main(int argc, char** argv) {
    CaseOptions options;
    std::string programs;
    std::vector<const BenchCase*> wanted;
    for (int i = 1; i < argc; ++i) {
        const std::string argument{argv[i]};
        if (argument == "--repetitions" && i + 1 < argc) {
            options.repetitions = std::atoi(argv[++i]);
        } else if (argument == "--scale" && i + 1 < argc) {
            options.scale = std::atof(argv[++i]);
        } else if (argument == "--against" && i + 1 < argc) {
            options.against.emplace_back(argv[++i]);
        } else if (argument == "--programs" && i + 1 < argc) {
            programs = argv[++i];
        } else if (argument == "--samples") {
            options.samples = true;
        } else if (argument == "--back-to-back") {
            options.back_to_back = true;
        } else {
            const auto* found = std::find_if(cases.begin(), cases.end(),
                                             [&](const BenchCase& one) { return argument == one.name; });
            if (found == cases.end()) return usage();
            wanted.push_back(found);
        }
    }
    options.op_conductor = op_conductor_program(programs);
    if (wanted.empty())
        for (const auto& one : cases) wanted.push_back(&one);
    Results results;
    for (const auto* one : wanted) {
        std::printf("\n== %s: %s\n", one->name, one->what);
        std::fflush(stdout);
        one->run(options, results);
    }
    results.table();
    return results.good() ? 0 : 1;
}
