// A driver for op-node whose table ends as in ABI 0.2, so that it gives no evidence of a reorganisation.
#include "plugins/driver-op-node/admin_driver.hpp"

using conductor::Hash;
using conductor::Outcome;

class OlderDriver final : public admin::Driver {
public:
    static constexpr conductor::About about{"org.example.older-driver", "Older driver", "1.0.0",
                                            "Controls op-node with the functions of ABI 0.2"};
    static constexpr auto options = admin::options;
    template <class T>
    static constexpr conductor_sequencer_driver table = [] {
        auto older = Driver::table<T>;
        older.size = offsetof(conductor_sequencer_driver, reorganisation);
        return older;
    }();

    explicit OlderDriver(conductor::Host host) : Driver{host} {}

    Outcome start_sequencer(const conductor_call& call, const std::optional<Hash>& head) override {
        if (!head) throw conductor::Failure(CONDUCTOR_BAD_CONFIG, "op-node needs a hash");
        return outcome_of(call, "admin_startSequencer", "[\"" + conductor::hash_to_hex(*head) + "\"]",
                          "already running");
    }
    Outcome stop_sequencer(const conductor_call& call, Hash& /*head*/) override {
        return outcome_of(call, "admin_stopSequencer", "[]", "not running");
    }

private:
    Outcome outcome_of(const conductor_call& call, const char* method, const std::string& params,
                       std::string_view already) {
        const auto answer = ask(call, method, params);
        if (answer.ok()) return Outcome::done;
        if (answer.why().contains(already)) return Outcome::already;
        admin::fail(answer, method);
    }
};

CONDUCTOR_EXPORT_SEQUENCER_DRIVER(OlderDriver)
