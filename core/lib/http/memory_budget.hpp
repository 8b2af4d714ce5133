// A total for one kind of buffer, shared by many holders, and the rule for who gives way when it is reached
// (docs/design/load.md#memory). Any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

#include "core/lib/base/clock.hpp"

namespace conductor::http {

class MemoryClaim;

class MemoryBudget {
public:
    /// A holder that has waited this long gives way to anyone. Progress does not count, or a trickle of bytes
    /// would keep the memory.
    static constexpr Duration patience = std::chrono::seconds{1};

    /// A claim of up to `free` bytes is not counted, so that a small request never depends on other clients.
    MemoryBudget(std::size_t total, std::size_t free) : total_{total}, free_{free} {}

private:
    friend class MemoryClaim;
    bool evict(std::size_t bytes, const MemoryClaim& asking, Instant now);

    const std::size_t total_;
    const std::size_t free_;
    std::mutex mutex_;
    std::size_t used_{0};                ///< by `holders_`
    std::vector<MemoryClaim*> holders_;  ///< without the evicted ones, which are about to free their memory
};

/// One holder's part of a budget. One thread at a time.
class MemoryClaim {
public:
    /// `give_way` must make the holder free its memory soon. It is called on any thread with the budget locked.
    /// A claim without it is never evicted.
    explicit MemoryClaim(std::shared_ptr<MemoryBudget> budget, std::function<void()> give_way = {});
    MemoryClaim(const MemoryClaim&) = delete;
    MemoryClaim& operator=(const MemoryClaim&) = delete;
    ~MemoryClaim() { release(); }

    /// Sets the claim to `bytes`, of `wanted` that the holder will need in the end. If the total is reached, it
    /// evicts holders that have used up their patience, and then those that want more. Returns false and
    /// changes nothing if that would not be enough, or if this claim was evicted.
    [[nodiscard]] bool resize(std::size_t bytes, std::size_t wanted, Instant now);
    void release();
    /// The holder works with the memory and cannot give way, until unpin(). Returns false if it was evicted.
    [[nodiscard]] bool pin();
    void unpin(Instant now);

private:
    friend class MemoryBudget;

    const std::shared_ptr<MemoryBudget> budget_;
    const std::function<void()> give_way_;
    // While `held_` is not 0, the budget's mutex guards the other members.
    std::size_t held_{0};
    std::size_t wanted_{0};
    Instant since_;
    bool pinned_{false};
    bool evicted_{false};
};

/// The default total of all answers: those that the proxy reads, and those that are built or written.
inline constexpr std::size_t answer_total = std::size_t{192} << 20U;
/// An answer counts twice until it is complete, because it is copied once.
inline constexpr std::size_t largest_answer = answer_total / 2;

[[nodiscard]] inline std::shared_ptr<MemoryBudget> make_answer_budget() {
    return std::make_shared<MemoryBudget>(answer_total, std::size_t{64} << 10U);
}

}  // namespace conductor::http
