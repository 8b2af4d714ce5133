// The driver for kona-node (docs/nodes.md). Older versions of kona-node check neither the head nor their
// own state at a start, and a successful stop may return an error. This driver makes the missing checks.
#include "plugins/driver-op-node/admin_driver.hpp"

using conductor::Failure;
using conductor::Hash;
using conductor::Outcome;

class Kona final : public admin::Driver {
public:
    static constexpr conductor::About about{"io.conductord.kona", "kona driver", CONDUCTOR_VERSION,
                                            "Controls a sequencer of kona-node and an execution engine"};
    static constexpr auto options = admin::options;
    static constexpr std::uint32_t driver_flags = Driver::driver_flags | CONDUCTOR_NEEDS_NO_HEAD;

    explicit Kona(conductor::Host host) : Driver{host} {}

    void start(const conductor_call&) override {
        host_.log(CONDUCTOR_LOG_WARN,
                  "kona-node starts sequencing by itself unless KONA_NODE_SEQUENCER_STOPPED=true. "
                  "A version that publishes a block although its commit failed can fork the chain, and needs "
                  "commit.on-sibling=go",
                  {{"event", "kona_limitations"}});
    }

    // Older versions ignore the hash. Later ones and Base's node need it.
    Outcome start_sequencer(const conductor_call& call, const std::optional<Hash>& head) override {
        spare_first_reset(call);
        return compare_and_start(call, head, true, true);
    }

    // kona-node does not report whether it was running. Asking first would delay an urgent stop.
    Outcome stop_sequencer(const conductor_call& call, Hash& head) override {
        const auto answer = ask(call, "admin_stopSequencer");
        if (answer.ok()) {
            head = reported_head(answer);
            return Outcome::done;
        }
        if (answer.status != CONDUCTOR_REMOTE_ERROR || !has_stopped(call))
            admin::fail(answer, "admin_stopSequencer");
        return Outcome::done;
    }

    // The operator has chosen this driver, so no answer ends the protection that kona-node needs.
    conductor::NodeTraits node_traits(const conductor_call& call) override {
        const bool is_base = identify(call) == admin::Program::base;
        return admin::traits_of(is_base ? admin::Program::base : admin::Program::kona);
    }

private:
    // If this query fails too, the caller reports the error of the stop.
    bool has_stopped(const conductor_call& call) {
        try {
            return !active(call);
        } catch (const Failure&) {
            return false;
        }
    }
};

CONDUCTOR_EXPORT_SEQUENCER_DRIVER(Kona)
