// A driver with only the required functions, for a node that has a REST API.
#include <conductor/cpp/sequencer_driver.hpp>

class RestDriver final : public conductor::SequencerDriver {
public:
    static constexpr conductor::About about{"org.example.rest-driver", "REST driver", "1.0",
                                            "Drives a REST node"};
    static constexpr std::array options{conductor::option_endpoint("api", "node", "the node's API")};

    explicit RestDriver(conductor::Host host) : host_{host}, api_{host.string("api")} {}

    // This node refuses another head itself. If yours does not, compare `head` with unsafe_head() first.
    conductor::Outcome start_sequencer(const conductor_call& call,
                                       const std::optional<conductor::Hash>& head) override {
        if (!head) throw conductor::Failure(CONDUCTOR_BAD_CONFIG, "the hash to build on is missing");
        if (active(call)) return conductor::Outcome::already;
        post(call, "/sequencer/start", R"({"parent":")" + conductor::hash_to_hex(*head) + R"("})");
        return conductor::Outcome::done;
    }

    // The node responds only after its last block.
    conductor::Outcome stop_sequencer(const conductor_call& call, conductor::Hash& /*head*/) override {
        if (!active(call)) return conductor::Outcome::already;
        post(call, "/sequencer/stop", "{}");
        return conductor::Outcome::done;
    }

    bool active(const conductor_call& call) override { return get(call, "/sequencer").boolean("/running"); }
    conductor_block unsafe_head(const conductor_call& call) override { return block(call, "latest"); }
    conductor_block block_at(const conductor_call& call, std::uint64_t number) override {
        return block(call, std::to_string(number));
    }

    conductor::Outcome post_payload(const conductor_call& call, std::string_view envelope) override {
        post(call, "/blocks", envelope);
        return conductor::Outcome::done;
    }

private:
    static std::string body_of(conductor::Page page) {
        if (!page.ok()) throw conductor::Failure(page.status, page.why);
        if (page.http_status / 100 == 2) return std::move(page.body);
        throw conductor::Failure(page.http_status == 404 ? CONDUCTOR_NOT_FOUND : CONDUCTOR_REMOTE_ERROR,
                                 "HTTP status " + std::to_string(page.http_status));
    }

    [[nodiscard]] conductor::Json get(const conductor_call& call, const std::string& path) const {
        return host_.json(body_of(host_.get(call, api_, path)));
    }

    void post(const conductor_call& call, const std::string& path, std::string_view json) const {
        (void)body_of(host_.post(call, api_, path, json));
    }

    [[nodiscard]] conductor_block block(const conductor_call& call, const std::string& which) const {
        const auto found = get(call, "/blocks/" + which);
        conductor_block out{{}, {}, found.natural("/height"), found.natural("/time")};
        std::memcpy(out.hash, found.hash("/hash").data(), sizeof out.hash);
        std::memcpy(out.parent, found.hash("/parent").data(), sizeof out.parent);
        return out;
    }

    conductor::Host host_;
    std::string api_;
};

CONDUCTOR_EXPORT_SEQUENCER_DRIVER(RestDriver)
