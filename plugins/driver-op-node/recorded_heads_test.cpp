// The driver's evidence on sequences of answers from real op-node and op-geth (tests/data/engine/heads).
#include <iomanip>
#include <set>
#include <sstream>

#include "tests/unit/plugins/driver_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

/// A recorded deposit of Jovian, with the origin of `block` in the place of its own.
std::string first_transaction_of(std::string_view block) {
    std::ostringstream out;
    out << "\"0x7ef90106a082f9477b2486dec6e68ea1dd8bc1332edc9c83d5e087e2c65933b4474f9f7a1c94deaddeaddeaddeaddea"
           "d"
           "deaddeaddeaddead00019442000000000000000000000000000000000000158080830f424080b8b2"
           "3db6be2b00000000000000000000000000000001000000006b03d578"
        << std::hex << std::setfill('0') << std::setw(16)
        << std::stoull(std::string{json_slice(block, "/l1origin/number").value()}) << std::setw(64) << 7
        << std::setw(64) << 1 << string_at(block, "/l1origin/hash").substr(2)
        << "00000000000000000000000049a291c0cf3ad3ebbd7997866a828da523d4fcbd0000000000000000000000000190\"";
    return out.str();
}

struct Replayed {
    std::set<std::uint64_t> dropped_to;
    unsigned behind{0};  ///< looks at which the driver has reported a head below the engine's
};

Replayed replay_heads(const std::string& name) {
    DriverFixture driver{"driver-op-node", "io.conductord.op-node", {}};
    std::string look;
    driver.world.http->answer = [&](const HttpCall& call) -> conductor::Result<HttpReply, HttpError> {
        const auto asks = [&](const char* word) { return call.body.find(word) != std::string_view::npos; };
        const bool of_own_head =
            asks("RawTransaction") && asks(string_at(look, "/status/unsafe_l2/hash").c_str());
        const auto* block = asks("latest") ? "/latest" : of_own_head ? "/status/unsafe_l2" : "/next";
        std::string result{json_slice(look, asks("syncStatus") ? "/status" : block).value_or("null")};
        if (result == "null") return HttpError{HttpError::Kind::unreachable, "connection refused"};
        if (asks("RawTransaction")) result = first_transaction_of(result);
        return HttpReply{200, R"({"jsonrpc":"2.0","id":1,"result":)" + result + "}"};
    };
    Replayed replayed;
    std::ifstream in{conductor::checkout::test_data() + "/engine/heads/" + name + ".jsonl"};
    while (std::getline(in, look)) {
        const auto head = driver.unsafe_head();
        if (!head) continue;
        if (hex_of(head->hash) != string_at(look, "/latest/hash")) ++replayed.behind;
        if (const auto found = driver.reorganisation(*head); found && found->head)
            replayed.dropped_to.insert(found->head->number.value());
    }
    return replayed;
}

}  // namespace

TEST_CASE("a real node that trails its engine is behind", "[plugins][reorganisation]") {
    const auto* name = GENERATE("crashed-engine", "slow-fork-choice", "lost-gossip", "slow-l1");
    CAPTURE(name);
    const auto replayed = replay_heads(name);
    CHECK(replayed.dropped_to.empty());
    CHECK(replayed.behind > 0);
}

TEST_CASE("a real node that has followed L1 has dropped blocks", "[plugins][reorganisation]") {
    CHECK(replay_heads("l1-one-block").dropped_to == std::set<std::uint64_t>{11});
    CHECK(replay_heads("l1-deep").dropped_to == std::set<std::uint64_t>{4});
    CHECK(replay_heads("l1-light-mode").dropped_to == std::set<std::uint64_t>{19});
}
