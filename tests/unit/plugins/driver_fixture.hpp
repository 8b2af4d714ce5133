// Blocking calls to a sequencer driver whose nodes are scripted.
#pragma once

#include "core/plugin/kinds/sequencer_driver.hpp"
#include "tests/unit/plugins/recorded.hpp"

namespace conductor::plugin::test {

class DriverFixture {
public:
    PluginHostFixture world;
    ScriptedNodes nodes{world};
    std::unique_ptr<Instance> instance;

    DriverFixture(const std::string& library, const std::string& id, std::vector<TomlEntry> options)
        : instance{world.make(library, id, std::move(options))} {
        REQUIRE(world.open(*instance));
    }
    ~DriverFixture() { world.close(*instance); }
    DriverFixture(const DriverFixture&) = delete;
    DriverFixture& operator=(const DriverFixture&) = delete;

    template <class T>
    using DriverResult = Result<T, CallError>;
    template <class T>
    DriverResult<T> wait(const std::function<void(SequencerDriver&, SequencerDriver::Done<T>)>& ask) {
        std::optional<DriverResult<T>> got;
        SequencerDriver driver{*instance};
        ask(driver, [&](DriverResult<T> result) { got = std::move(result); });
        REQUIRE(world.core.run_until([&] { return got.has_value(); }));
        return *got;
    }
    DriverResult<conductor::control::Done> start(std::optional<BlockHash> head) {
        return wait<conductor::control::Done>(
            [&](auto& driver, auto done) { driver.start(head, 5s, std::move(done)); });
    }
    DriverResult<conductor::control::Done> stop() {
        return wait<conductor::control::Done>(
            [](auto& driver, auto done) { driver.stop(5s, std::move(done)); });
    }
    DriverResult<bool> active() {
        return wait<bool>([](auto& driver, auto done) { driver.active(5s, std::move(done)); });
    }
    DriverResult<bool> conductor_enabled() {
        return wait<bool>([](auto& driver, auto done) { driver.conductor_enabled(5s, std::move(done)); });
    }
    DriverResult<Block> unsafe_head() {
        return wait<Block>([](auto& driver, auto done) { driver.unsafe_head(5s, std::move(done)); });
    }
    DriverResult<Block> block_at(std::uint64_t number) {
        return wait<Block>(
            [&](auto& driver, auto done) { driver.block_at(BlockNumber{number}, 5s, std::move(done)); });
    }
    DriverResult<conductor::control::Done> post(const std::string& envelope) {
        return wait<conductor::control::Done>(
            [&](auto& driver, auto done) { driver.post_payload(envelope, 5s, std::move(done)); });
    }
    DriverResult<std::string> payload_at(std::uint64_t number) {
        return wait<std::string>(
            [&](auto& driver, auto done) { driver.payload_at(BlockNumber{number}, 5s, std::move(done)); });
    }
    DriverResult<Reorganisation> reorganisation(const Block& newest) {
        return wait<Reorganisation>(
            [&](auto& driver, auto done) { driver.reorganisation(newest, 5s, std::move(done)); });
    }
    /// Queues a response of optimism_syncStatus. `more` has further members, each after a comma.
    void status_is(const Block& unsafe, const Block& safe = {}, const std::string& more = {}) {
        nodes.result("optimism_syncStatus",
                     R"({"unsafe_l2":)" + json_of(unsafe) + R"(,"safe_l2":)" + json_of(safe) + more + "}");
    }
    /// Queues a response of eth_getBlockByNumber.
    void engine_gives(const Block& block) { nodes.result("eth_getBlockByNumber", json_of(block)); }

    static std::string json_of(const Block& block) {
        return R"({"hash":")" + to_hex(block.hash) + R"(","parentHash":")" + to_hex(block.parent) +
               R"(","number":)" + std::to_string(block.number.value()) + R"(,"timestamp":)" +
               std::to_string(block.timestamp_s) + "}";
    }
};

inline BlockHash filled(std::uint8_t byte) {
    BlockHash hash;
    hash.bytes.fill(byte);
    return hash;
}

/// A block of the chain whose hashes are filled with the block's number.
inline Block numbered(std::uint8_t number) {
    return {BlockNumber{number}, filled(number), filled(static_cast<std::uint8_t>(number - 1)), 100U + number};
}

inline std::string hex_of(const BlockHash& hash) {
    return conductor::to_hex(hash);
}

}  // namespace conductor::plugin::test
