// The driver for op-node and compatible nodes. It passes the hash of the block to build on to
// admin_startSequencer. If the node rejects the parameter, the driver compares the head itself and starts
// without it.
#include "plugins/driver-op-node/admin_driver.hpp"
#include "plugins/driver-op-node/partial_call.hpp"

using conductor::Failure;
using conductor::Hash;
using conductor::Outcome;

class OpNode final : public admin::Driver {
public:
    static constexpr conductor::About about{"io.conductord.op-node", "op-node driver", "0.4.0",
                                            "Controls a sequencer of op-node and an execution engine"};
    static constexpr auto options = conductor::together(
        admin::options, std::array{conductor::live(conductor::option_choice(
                            "start_mode", "auto", "hash-param|parameterless|auto",
                            "how the node takes the block to build on; auto tries with the hash first"))});

    explicit OpNode(conductor::Host host) : Driver{host} {
        const auto mode = host.string("start_mode");
        with_hash_ = mode != "parameterless";
        may_switch_ = mode == "auto";
    }

    Outcome start_sequencer(const conductor_call& call, const std::optional<Hash>& head) override {
        if (!head) throw Failure(CONDUCTOR_BAD_CONFIG, "op-node needs the hash of the block to build on");
        if (!with_hash_) return compare_and_start(call, head, false, may_switch_);

        const auto answer = ask(call, "admin_startSequencer", "[\"" + conductor::hash_to_hex(*head) + "\"]");
        if (answer.ok()) {
            // The start has succeeded however this request ends, and a stop must not wait long behind it.
            const admin::PartialCall brief{host_, call, 2, std::chrono::milliseconds{100}};
            if (evidence_.is_orphaned(*head))
                reset_derivation(brief);
            else
                wake_event_loop(brief);
            return Outcome::done;
        }
        if (admin::contains(answer.why(), "sequencer already running")) return Outcome::already;
        if (may_switch_ && answer.code() == admin::invalid_params) {
            const auto outcome = compare_and_start(call, head, false, false);
            // Skip the rejected call from now on. The head is still compared at every start.
            with_hash_ = false;
            return outcome;
        }
        admin::fail(answer, "admin_startSequencer");
    }

    Outcome stop_sequencer(const conductor_call& call, Hash& head) override {
        const auto answer = ask(call, "admin_stopSequencer");
        if (!answer.ok()) {
            if (admin::contains(answer.why(), "sequencer not running")) return Outcome::already;
            admin::fail(answer, "admin_stopSequencer");
        }
        head = reported_head(answer);  // the stop succeeded even if there is no hash
        return Outcome::done;
    }

private:
    // op-node's event loop notices a start only with its next event, which can be two block times away. A
    // request for the output of a block that is not finalized is such an event. No chain has this block, so
    // the engine has nothing to read.
    void wake_event_loop(const conductor_call& call) const {
        (void)ask(call, "optimism_outputAtBlock", R"(["0xffffffffffff"])");
    }

    // op-node resets itself only after it has built a block on a replaced origin. If L1 no longer serves that
    // origin, it retries for ever, never confirms the reorganisation, and the chain stops. In the reset op-node
    // alone decides which blocks it drops.
    void reset_derivation(const conductor_call& call) { (void)ask(call, "admin_resetDerivationPipeline"); }

    bool with_hash_{true};
    bool may_switch_{false};
};

CONDUCTOR_EXPORT_SEQUENCER_DRIVER(OpNode)
