#include <array>
#include <set>

#include "core/lib/base/json_view.hpp"
#include "tests/demo/parts.hpp"
#include "tests/demo/steps.hpp"
#include "tests/support/sites.hpp"
#include "tests/support/websocket_client.hpp"

namespace conductor::demo {

namespace {

/// Reads from `flashblocks.demo`, and reconnects to that name when its connection ends.
class FlashblockReader {
public:
    FlashblockReader(test::Sites& sites, const std::array<test::HeldPort, 3>& ports)
        : sites_{sites}, ports_{ports} {}

    void read(std::size_t count) {
        const auto target = total_ + count;
        await("flashblocks", [&] {
            if (!client_ || !client_->open()) reconnect();
            if (client_) client_->read_available([this](const std::string& message) { record(message); });
            return total_ >= target;
        });
    }

    /// The member that the reader is connected to.
    [[nodiscard]] std::size_t member() const { return member_; }
    /// The values of `metadata.sequence` that came from this member.
    [[nodiscard]] const std::set<std::uint64_t>& received(std::size_t from) const { return received_.at(from); }
    [[nodiscard]] double longest_silence() const { return longest_silence_; }

private:
    /// Resolves the name as a load balancer does: by a health check of each relay port.
    [[nodiscard]] std::optional<std::size_t> resolve_name() const {
        for (std::size_t i = 0; i < ports_.size(); ++i) {
            const auto response =
                test::HttpClient{"127.0.0.1", ports_[i].number(), std::chrono::seconds{1}}.get("/");
            if (response && response->status == 426) return i;
        }
        return std::nullopt;
    }

    void reconnect() {
        const auto leader = resolve_name();
        if (!leader) return;
        member_ = *leader;
        client_ = std::make_unique<test::WebSocketClient>(ports_[member_].number(),
                                                          test::WebSocketClient::Mode::read);
        step("the reader connects to flashblocks.demo, which points to %s", sites_.at(member_).id.c_str());
    }

    void record(const std::string& message) {
        const auto sequence = json::View::parse(message)["metadata"]["sequence"].u64();
        if (!sequence) throw Failed{"the reader got a message that is not a flashblock: " + message};
        received_.at(member_).insert(*sequence);
        if (total_++ > 0) longest_silence_ = std::max(longest_silence_, silence_.seconds());
        silence_ = {};
    }

    test::Sites& sites_;
    const std::array<test::HeldPort, 3>& ports_;
    std::unique_ptr<test::WebSocketClient> client_;
    std::size_t member_{0};
    std::array<std::set<std::uint64_t>, 3> received_;
    std::size_t total_{0};
    Stopwatch silence_;
    double longest_silence_{0};
};

}  // namespace

void flashblocks_part(const std::filesystem::path& conductord, const std::filesystem::path& simnode) {
    title(
        "Part 4: flashblocks. The active builder publishes one every 200 ms, and only the leader forwards "
        "them.");
    test::SitesSetup setup{conductord, simnode, "conductord-demo"};
    setup.node_flags = {"--block-time-ms=600", "--flashblocks-port=0"};
    setup.environment = {{"OP_CONDUCTOR_WEBSOCKET_ADDR", "127.0.0.1"},
                         {"OP_CONDUCTOR_WEBSOCKET_LEADER_ONLY", "true"},
                         {"OP_CONDUCTOR_WEBSOCKET_REPLAY_BLOCK", "true"}};
    const std::array<test::HeldPort, 3> ports;
    test::Sites sites{setup};
    for (std::size_t i = 0; i < sites.size(); ++i) {
        const auto line = sites.at(i).node.process().line_with("flashblocks=", test::time_limit).value_or("");
        sites.at(i).daemon.set("OP_CONDUCTOR_ROLLUPBOOST_WS_URL", line.substr(line.rfind('=') + 1));
        sites.at(i).daemon.set("OP_CONDUCTOR_WEBSOCKET_SERVER_PORT", std::to_string(ports[i].number()));
    }
    sites.configure_peers();
    if (const auto error = sites.form(); !error.empty()) throw Failed{error};
    if (!sites.sequence()) throw Failed{"the cluster produces no blocks"};
    step(
        "a new cluster runs. The demo resolves the name flashblocks.demo to the leader, as a load balancer "
        "would");

    FlashblockReader reader{sites, ports};
    reader.read(8);
    const auto old = reader.member();
    step("the reader has %zu flashblocks. SIGKILL for the leader, %s", reader.received(old).size(),
         sites.at(old).id.c_str());
    sites.kill(old);
    while (reader.member() == old) reader.read(1);
    const auto unsent = sites.at(old).node.count("flashblocks") - *reader.received(old).rbegin();
    reader.read(7);
    const auto& received = reader.received(reader.member());
    step(
        "the stream paused for %.1f s. The reader missed %llu flashblocks of the old builder, whose block is "
        "built again",
        reader.longest_silence(), printable(unsent));
    const auto missed = *received.rbegin() - received.size();
    step("of the new leader's first %llu flashblocks it missed %llu", printable(*received.rbegin()),
         printable(missed));
    if (missed > 1) throw Failed{"the reader missed more than one flashblock of the new leader"};
}

}  // namespace conductor::demo
