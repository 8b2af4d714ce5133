// One run of conductord on a host. Its timers and the responses to its calls wait while it hangs, and are
// dropped once it has ended.
#pragma once

#include <memory>

#include "world.hpp"

namespace conductor::sim::hosts {

class Process {
public:
    explicit Process(Host& its_host) : host{its_host}, world{its_host.world} {}

    void later(Duration wait, std::function<void()> work) {
        world.schedule.after(wait, [this, alive = std::weak_ptr{alive_}, work = std::move(work)]() mutable {
            if (alive.expired()) return;
            if (host.awake()) return work();
            later(host.frozen_until - world.schedule.now(), std::move(work));
        });
    }

    /// As World::call().
    template <class Reply>
    void call(Host* to, Duration limit, std::function<void(Conductor&, const Respond<Reply>&)> serve,
              std::function<void(Result<Reply, Loss>)> done) {
        world.call<Reply>(
            host, to, limit, std::move(serve),
            [this, alive = std::weak_ptr{alive_}, done = std::move(done)](Result<Reply, Loss> got) {
                if (alive.expired()) return;
                if (host.awake()) return done(std::move(got));
                later({}, [done, got = std::move(got)] { done(got); });
            });
    }

    Host& host;
    World& world;

private:
    std::shared_ptr<bool> alive_{std::make_shared<bool>()};
};

}  // namespace conductor::sim::hosts
