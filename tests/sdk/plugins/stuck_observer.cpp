// An observer that ignores its deadline, and never returns from its first event.
#include <conductor/cpp/observer.hpp>

#include <chrono>
#include <thread>

class StuckObserver final : public conductor::Observer {
public:
    static constexpr conductor::About about{"org.example.stuck", "Stuck", "1.0", "Never returns"};

    explicit StuckObserver(conductor::Host) {}

    void observe(const conductor_call&, const conductor_event&) override {
        std::this_thread::sleep_for(std::chrono::hours{1});
    }
};

CONDUCTOR_EXPORT_OBSERVER(StuckObserver)
