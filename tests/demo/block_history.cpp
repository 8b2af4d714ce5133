#include "tests/demo/block_history.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <set>

#include "core/conductor/payload/transcode.hpp"
#include "tests/demo/steps.hpp"

namespace conductor::demo {

using namespace conductor::test;
using namespace std::chrono_literals;

namespace {

std::uint64_t unix_ms() {
    const auto since = std::chrono::system_clock::now().time_since_epoch();
    return static_cast<std::uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
}

std::string text_of(const std::string& object, const std::string& name) {
    const auto at = object.find("\"" + name + "\":");
    if (at == std::string::npos) throw Failed{"the node names no " + name};
    const auto value = object.substr(at + name.size() + 3, 80);
    return value.front() == '"' ? value.substr(1, value.find('"', 1) - 1) : value;
}

std::uint64_t number_of(const std::string& object, const std::string& name) {
    return std::strtoull(text_of(object, name).c_str(), nullptr, 10);
}

std::string in_seconds(double seconds) {
    char text[32];
    std::snprintf(text, sizeof text, "%.1f s", seconds);
    return text;
}

}  // namespace

void BlockHistory::phase(const std::string& name) {
    phases_.push_back({name, unix_ms()});
}

void BlockHistory::handed_over(double seconds) {
    phases_.back().hand_over_s = seconds;
}

void BlockHistory::without_raft(bool on) {
    collect();
    without_raft_ = on;
}

void BlockHistory::collect() {
    for (std::size_t site = 0; site < sites_.size(); ++site) {
        if (!sites_.at(site).node.process().running()) {
            seen_.erase(site);  // a restarted node counts from the beginning
            continue;
        }
        const auto list = sites_.at(site).node.sim("sim_produced", "[" + std::to_string(seen_[site]) + "]");
        for (auto at = list.find('{'); at != std::string::npos; at = list.find('{', at + 1)) {
            const auto object = list.substr(at, list.find('}', at) - at);
            seen_[site] = number_of(object, "seq");
            published_.push_back({number_of(object, "unix_ms"), number_of(object, "number"),
                                  text_of(object, "hash"), site, without_raft_});
        }
    }
    std::ranges::stable_sort(published_, {}, [](const auto& block) { return block.unix_ms; });
}

void BlockHistory::print() {
    std::printf("\n  %-42s %-14s %6s %7s  %-13s %s\n", "", "sequenced by", "blocks", "missing", "longest pause",
                "hand-over");
    std::uint64_t before = 0;
    for (std::size_t i = 0; i < phases_.size(); ++i) {
        const auto& phase = phases_[i];
        const auto until = i + 1 < phases_.size() ? phases_[i + 1].from_unix_ms : UINT64_MAX;
        std::string sequencers;
        std::uint64_t blocks = 0;
        std::uint64_t pause_ms = 0;
        std::uint64_t highest = before;
        for (std::size_t k = 0; k < published_.size(); ++k) {
            const auto& block = published_[k];
            if (block.unix_ms < phase.from_unix_ms || block.unix_ms >= until) continue;
            ++blocks;
            highest = std::max(highest, block.number);
            if (k > 0) pause_ms = std::max(pause_ms, block.unix_ms - published_[k - 1].unix_ms);
            const auto& id = sites_.at(block.site).id;
            if (!sequencers.ends_with(id)) sequencers += (sequencers.empty() ? "" : ", ") + id;
        }
        std::printf("  %-42s %-14s %6llu %7llu  %-13s %s\n", phase.name.c_str(), sequencers.c_str(),
                    printable(blocks), printable(highest - before - blocks),
                    in_seconds(static_cast<double>(pause_ms) / 1000).c_str(),
                    phase.hand_over_s > 0 ? in_seconds(phase.hand_over_s).c_str() : "-");
        before = highest;
    }
    std::fflush(stdout);
}

void BlockHistory::check_engines() {
    std::uint64_t head = 0;
    await("every engine to have the newest block", [&] {
        head = sites_.at(0).node.head_number();  // a commit that was under way at the stop may add a block
        for (std::size_t i = 0; i < sites_.size(); ++i)
            if (sites_.at(i).node.head_number() != head) return false;
        return true;
    });
    collect();
    std::set<std::string> with_raft, bypassed_raft;
    for (const auto& block : published_) (block.without_raft ? bypassed_raft : with_raft).insert(block.hash);

    BlockHash parent;
    for (std::uint64_t number = 1; number <= head; ++number) {
        const auto which = "block " + std::to_string(number);
        std::string first;
        for (std::size_t i = 0; i < sites_.size(); ++i) {
            const auto json = sites_.at(i).node.sim("sim_payload", "[" + std::to_string(number) + "]");
            if (i == 0) first = json;
            if (json == "null") throw Failed{which + " is missing in the engine of " + sites_.at(i).id};
            if (json != first) throw Failed{which + " differs in the engine of " + sites_.at(i).id};
        }
        const auto block = payload::envelope_from_json(first);
        if (!block) throw Failed{which + " does not decode: " + block.error().message};
        if (number > 1 && block->parent != parent)
            throw Failed{which + " is not a child of the previous block"};
        parent = block->hash;
        chain_.emplace(block->hash, block->ssz);
        if (!bypassed_raft.contains(to_hex(block->hash))) through_raft_.emplace(block->hash, block->ssz);
        with_raft.erase(to_hex(block->hash));
        bypassed_raft.erase(to_hex(block->hash));
    }
    for (const auto& lost : {with_raft, bypassed_raft})
        if (!lost.empty()) throw Failed{"published, and not on the chain any more: " + *lost.begin()};
    step("all three engines have the same blocks 1 to %llu without a gap, including all %zu published blocks",
         printable(head), published_.size());
}

// Blocks of the override bypass Raft. Afterwards the log has the newest of them, and possibly the block that
// was being committed when the quorum was lost.
void BlockHistory::check_logs() {
    std::string newest;  // of the override
    for (const auto& block : published_)
        if (block.without_raft) newest = block.hash;
    for (std::size_t i = 0; i < sites_.size(); ++i) {
        const auto stored = blocks_in_log(sites_.at(i).daemon.store());
        if (!stored) throw Failed{sites_.at(i).id + ": " + stored.error()};
        const auto wrong = compare(*stored, {chain_, through_raft_});
        if (!wrong.empty()) throw Failed{sites_.at(i).id + ": " + wrong};
        if (std::ranges::none_of(*stored, [&](const auto& block) { return to_hex(block.first) == newest; }))
            throw Failed{sites_.at(i).id + ": Raft went on without the newest block of the override"};
    }
    step(
        "all three logs have the %zu blocks that went through Raft, byte for byte, and none outside the chain. "
        "Of the %zu blocks of the override they have the newest, from which Raft continued",
        through_raft_.size(), chain_.size() - through_raft_.size());
}

}  // namespace conductor::demo
