// Records the blocks that three nodes publish in each phase of the demo, and verifies at the end that every
// engine and every Raft log has them. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/support/sites.hpp"

namespace conductor::demo {

class BlockHistory {
public:
    explicit BlockHistory(test::Sites& sites) : sites_{sites} {}

    /// Starts a new phase.
    void phase(const std::string& name);
    /// Records the time until the new leader's first block in this phase.
    void handed_over(double seconds);
    /// Sets whether the following blocks are published without a commit.
    void without_raft(bool on);
    /// Fetches the published blocks from the running nodes. Call it before a node is killed.
    void collect();
    /// Prints one row for each phase.
    void print();

    /// Call it after sequencing has stopped. Throws Failed unless all engines have the same chain, without a
    /// gap and with every published block.
    void check_engines();
    /// Call it after the conductors have stopped. Throws Failed unless each log has every committed block byte
    /// for byte.
    void check_logs();

private:
    struct Published {
        std::uint64_t unix_ms{0};
        std::uint64_t number{0};
        std::string hash;
        std::size_t site{0};
        bool without_raft{false};
    };
    struct Phase {
        std::string name;
        std::uint64_t from_unix_ms{0};
        double hand_over_s{0};
    };

    test::Sites& sites_;
    std::vector<Phase> phases_;
    std::vector<Published> published_;
    std::map<std::size_t, std::uint64_t> seen_;  ///< of each site: the last `seq`
    bool without_raft_{false};
    test::BlocksByHash chain_;         ///< of the engines
    test::BlocksByHash through_raft_;  ///< the part of it that conductors have acknowledged
};

}  // namespace conductor::demo
