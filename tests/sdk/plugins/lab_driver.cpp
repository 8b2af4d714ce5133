// The driver for the node of lab_node.py.
#include <conductor/cpp/sequencer_driver.hpp>
#include <string>

class LabDriver final : public conductor::SequencerDriver {
public:
    static constexpr conductor::About about{"org.example.lab-driver", "Lab driver", "1.0.0",
                                            "Drives a lab node"};
    static constexpr std::array options{conductor::option_endpoint("node", "node", "the lab node")};

    explicit LabDriver(conductor::Host host) : host_{host}, node_{host.string("node")} {}

    conductor::Outcome start_sequencer(const conductor_call& call,
                                       const std::optional<conductor::Hash>& head) override {
        if (!head) throw conductor::Failure(CONDUCTOR_BAD_CONFIG, "the hash to build on is missing");
        std::string bytes;
        for (const auto byte : *head) bytes += (bytes.empty() ? "" : ",") + std::to_string(byte);
        return outcome_of(ask(call, "lab_run", "[" + bytes + "]"));
    }

    conductor::Outcome stop_sequencer(const conductor_call& call, conductor::Hash& head) override {
        const auto answer = ask(call, "lab_halt");
        if (answer.boolean("/changed")) read_id(answer.at("/id"), head.data());
        return outcome_of(answer);
    }

    bool active(const conductor_call& call) override { return ask(call, "lab_running").boolean(); }
    bool conductor_enabled(const conductor_call& call) override { return ask(call, "lab_guarded").boolean(); }
    conductor_block unsafe_head(const conductor_call& call) override {
        return block_of(ask(call, "lab_block"));
    }

    conductor_block block_at(const conductor_call& call, std::uint64_t number) override {
        return block_of(ask(call, "lab_block", std::to_string(number)));
    }

    conductor::Outcome post_payload(const conductor_call& call, std::string_view envelope) override {
        return outcome_of(ask(call, "lab_import", std::string{envelope}));
    }

    std::string payload_at(const conductor_call& call, std::uint64_t number) override {
        return ask(call, "lab_export", std::to_string(number)).raw();
    }

    void override_conductor(const conductor_call& call) override { (void)ask(call, "lab_goSolo"); }

    conductor::ChainFacts chain_facts(const conductor_call& call) override {
        return {{"chain_id", std::to_string(ask(call, "lab_chain").natural())}};
    }

    std::string node_status(const conductor_call&) override { return "{}"; }

private:
    static constexpr std::int64_t no_such_block = 404;

    conductor::Answer ask(const conductor_call& call, const char* method,
                          const std::string& argument = {}) const {
        auto answer = host_.call(call, node_, method, "[" + argument + "]");
        if (answer.ok()) return answer;
        throw conductor::Failure(answer.code() == no_such_block ? CONDUCTOR_NOT_FOUND : answer.status,
                                 answer.why());
    }

    static conductor::Outcome outcome_of(const conductor::Json& answer) {
        return answer.boolean("/changed") ? conductor::Outcome::done : conductor::Outcome::already;
    }

    static void read_id(const conductor::Json& bytes, std::uint8_t* hash) {
        for (std::size_t i = 0; i < sizeof(conductor::Hash); ++i)
            hash[i] = static_cast<std::uint8_t>(bytes.natural("/" + std::to_string(i)));
    }

    static conductor_block block_of(const conductor::Json& answer) {
        conductor_block block{};
        read_id(answer.at("/id"), block.hash);
        read_id(answer.at("/previous"), block.parent);
        block.number = answer.natural("/height");
        block.timestamp_s = answer.natural("/time");
        return block;
    }

    conductor::Host host_;
    std::string node_;
};

CONDUCTOR_EXPORT_SEQUENCER_DRIVER(LabDriver)
