// The event queue of a simulation. Events with equal times run in insertion order, so one seed gives one
// history.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "core/lib/base/clock.hpp"

namespace conductor::sim {

class Schedule {
public:
    using Run = std::function<void()>;

    [[nodiscard]] Instant now() const noexcept { return now_; }
    /// An event in the past runs now, after those that are already due.
    void at(Instant when, Run run) {
        auto place = runs_.size();
        if (free_.empty()) {
            runs_.push_back(std::move(run));
        } else {
            place = free_.back();
            free_.pop_back();
            runs_[place] = std::move(run);
        }
        heap_.push_back({std::max(when, now_), order_++, place});
        std::push_heap(heap_.begin(), heap_.end(), Later{});
    }
    void after(Duration wait, Run run) { at(now_ + wait, std::move(run)); }
    /// Runs the next event, if it is due by `end`.
    bool run_next(Instant end) {
        if (heap_.empty() || heap_.front().at > end) {
            now_ = std::max(now_, end);
            return false;
        }
        const auto event = heap_.front();
        std::pop_heap(heap_.begin(), heap_.end(), Later{});
        heap_.pop_back();
        const auto run = std::move(runs_[event.place]);
        free_.push_back(event.place);
        now_ = event.at;
        run();
        return true;
    }

private:
    /// The handler is stored separately, so that the heap moves only small values.
    struct Event {
        Instant at;
        std::uint64_t order;
        std::size_t place;
    };
    struct Later {
        bool operator()(const Event& a, const Event& b) const noexcept {
            return a.at != b.at ? a.at > b.at : a.order > b.order;
        }
    };

    std::vector<Event> heap_;
    std::vector<Run> runs_;
    std::vector<std::size_t> free_;  ///< places in `runs_`
    std::uint64_t order_{0};
    Instant now_{Instant{} + std::chrono::seconds{1000}};
};

}  // namespace conductor::sim
