#include "actors.hpp"

#include <algorithm>
#include <exception>
#include <thread>

namespace conductor::sim::hosts {

void Actors::pass_on() {
    const auto can_go_on = [](const Actor* actor) { return actor->awaited != nullptr && *actor->awaited; };
    auto next = std::ranges::find_if(actors_, can_go_on);
    for (; next == actors_.end(); next = std::ranges::find_if(actors_, can_go_on))
        schedule_.run_next(Instant::max());
    (*next)->awaited = nullptr;
    const std::lock_guard lock{mutex_};
    running_ = *next;
    turn_.notify_all();
}

void Actors::wait_for_turn(const Actor& actor) {
    std::unique_lock lock{mutex_};
    turn_.wait(lock, [&] { return running_ == &actor; });
}

void Actors::await(const bool& done) {
    auto& self = *running_;
    self.awaited = &done;
    pass_on();
    wait_for_turn(self);
}

void Actors::sleep(Duration time) {
    bool over = false;
    schedule_.after(time, [&over] { over = true; });
    await(over);
}

void Actors::together(const std::vector<std::function<void()>>& works) {
    const bool at_once = true;
    bool ended = works.empty();
    auto left = works.size();
    std::exception_ptr failure;
    std::vector<Actor> actors(works.size(), Actor{&at_once});
    std::vector<std::jthread> threads;
    threads.reserve(works.size());
    for (std::size_t i = 0; i < works.size(); ++i) {
        actors_.push_back(&actors[i]);
        threads.emplace_back([&, i] {
            wait_for_turn(actors[i]);
            try {
                works[i]();
            } catch (...) {
                if (!failure) failure = std::current_exception();
            }
            std::erase(actors_, &actors[i]);
            ended = --left == 0;
            pass_on();
        });
    }
    await(ended);
    if (failure) std::rethrow_exception(failure);
}

}  // namespace conductor::sim::hosts
