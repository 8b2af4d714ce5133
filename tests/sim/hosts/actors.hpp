// Lets stories and commands be ordinary blocking code in virtual time. An actor that waits runs the schedule
// itself. Actors that work at once have a thread each, but only one of them runs at any time, and the schedule
// alone decides which: one seed gives one history.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <vector>

#include "tests/sim/cluster/schedule.hpp"

namespace conductor::sim::hosts {

class Actors {
public:
    explicit Actors(Schedule& schedule) : schedule_{schedule} {}

    /// Returns once an event has set `done`. Some event must do so.
    void await(const bool& done);
    void sleep(Duration time);
    /// Runs all at once, and returns when all have ended. Passes on the first exception.
    void together(const std::vector<std::function<void()>>& works);

private:
    struct Actor {
        const bool* awaited{nullptr};
    };
    /// Runs events until an actor can go on, and lets it.
    void pass_on();
    void wait_for_turn(const Actor& actor);

    Schedule& schedule_;
    Actor first_;
    std::vector<Actor*> actors_{&first_};
    Actor* running_{&first_};
    std::mutex mutex_;  // guards `running_`
    std::condition_variable turn_;
};

}  // namespace conductor::sim::hosts
