// The newest changes of a node's head, each with its time. One thread.
#pragma once

#include <deque>

#include "tests/simnode/block.hpp"
#include "tests/simnode/timing.hpp"

namespace conductor::simnode {

class HeadLog {
public:
    struct Entry {
        std::uint64_t sequence{0};  ///< counts from 1
        std::uint64_t number{0};
        BlockHash hash;
        std::uint64_t unix_ms{0};
        std::chrono::microseconds commit{0};  ///< how long the node waited for its conductor
    };

    void add(const Envelope& head, std::chrono::microseconds commit = {}) {
        entries_.push_back({++sequence_, head.number.value(), head.hash, unix_ms(), commit});
        if (entries_.size() > max_entries) entries_.pop_front();
    }
    [[nodiscard]] const std::deque<Entry>& entries() const noexcept { return entries_; }

private:
    static constexpr std::size_t max_entries = 4096;

    std::deque<Entry> entries_;
    std::uint64_t sequence_{0};
};

}  // namespace conductor::simnode
