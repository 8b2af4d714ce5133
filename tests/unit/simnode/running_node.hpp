// A simnode process for the tests of this folder.
#pragma once

#include <catch2/catch.hpp>
#include <filesystem>

#include "core/conductor/payload/transcode.hpp"
#include "tests/support/conductor_daemon.hpp"
#include "tests/support/simnode_process.hpp"
#include "tests/unit/simnode/conductor_double.hpp"

namespace conductor::test {

inline std::filesystem::path simnode_program() {
    return std::filesystem::canonical("/proc/self/exe").parent_path() / "simnode";
}

/// A started simnode with a short block time.
struct RunningNode : SimnodeProcess {
    explicit RunningNode(const TempDir& work, const std::string& id = "a", std::vector<std::string> more = {})
        : SimnodeProcess{{simnode_program(), work.path(), id, with_pace(std::move(more))}} {
        start();
        REQUIRE(serves());
    }
    static std::vector<std::string> with_pace(std::vector<std::string> more) {
        more.insert(more.begin(), "--block-time-ms=100");
        return more;
    }
    void use(const simnode::test::ConductorDouble& conductor) {
        sim("sim_conductor", "[\"" + conductor.url() + "\"]");
    }
    /// So that it sequences without a conductor.
    void override_leader() const { REQUIRE(result_of(cl("admin_overrideLeader")) == "null"); }
    /// Starts sequencing on its head.
    [[nodiscard]] std::string sequence() const {
        return cl("admin_startSequencer", "[\"" + head_hash() + "\"]");
    }
    [[nodiscard]] bool reaches(std::uint64_t number) const {
        return eventually(time_limit, [&] { return head_number() >= number; });
    }
    /// Seals no further block, and returns the number of the head.
    std::uint64_t stall() const {
        sim("sim_stall", "[true]");
        REQUIRE(eventually(time_limit, [&] { return !flag("committing"); }));
        return head_number();
    }
    [[nodiscard]] std::string hash_at(std::uint64_t number) const {
        return to_hex(
            payload::envelope_from_json(sim("sim_payload", "[" + std::to_string(number) + "]"))->hash);
    }
    /// Waits until that head of optimism_syncStatus has the hash.
    [[nodiscard]] bool reports(const std::string& head, const std::string& hash) const {
        const auto wanted = '"' + head + R"(":{"hash":")" + hash;
        return eventually(time_limit,
                          [&] { return cl("optimism_syncStatus").find(wanted) != std::string::npos; });
    }
    void drop_by_l1(const std::string& hash, const std::string& notice) const {
        sim("sim_dropByL1", "[\"" + hash + "\",\"" + notice + "\"]");
    }
};

}  // namespace conductor::test
