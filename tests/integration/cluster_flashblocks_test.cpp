// A reader of flashblocks follows the leader of a real cluster through a failover.
#include <array>
#include <catch2/catch.hpp>
#include <set>

#include "core/lib/base/json_view.hpp"
#include "tests/integration/three_hosts.hpp"
#include "tests/support/steady.hpp"
#include "tests/support/websocket_client.hpp"

using namespace conductor;
using namespace conductor::test;

namespace {

using RelayPorts = std::array<HeldPort, 3>;

/// Connects as through a load balancer, and connects again when its connection ends.
class FlashblockReader {
public:
    explicit FlashblockReader(const RelayPorts& ports) : ports_{ports} {}

    /// Reads until `count` flashblocks have come from one member other than `except`, and returns that member.
    std::size_t read(std::size_t count, std::optional<std::size_t> except = {}) {
        REQUIRE(eventually(time_limit, [&] {
            if (!client_ || !client_->open()) connect();
            if (client_) client_->read_available([this](const std::string& message) { record(message); });
            return member_ != except && received(member_).size() >= count;
        }));
        return member_;
    }

    /// The values of `metadata.sequence` that came from this member.
    [[nodiscard]] const std::set<std::uint64_t>& received(std::size_t from) const { return received_.at(from); }

private:
    /// Only the leader's port answers a plain request with 426.
    void connect() {
        for (std::size_t i = 0; i < ports_.size(); ++i) {
            const auto response = HttpClient{"127.0.0.1", ports_[i].number(), time_limit}.get("/");
            if (!response || response->status != 426) continue;
            member_ = i;
            client_ = std::make_unique<WebSocketClient>(ports_[i].number(), WebSocketClient::Mode::read);
            return;
        }
    }

    void record(const std::string& message) {
        INFO(message);
        const auto sequence = json::View::parse(message)["metadata"]["sequence"].u64();
        REQUIRE(sequence.has_value());
        received_.at(member_).insert(*sequence);
    }

    const RelayPorts& ports_;
    std::unique_ptr<WebSocketClient> client_;
    std::size_t member_{0};
    std::array<std::set<std::uint64_t>, 3> received_;
};

}  // namespace

TEST_CASE("a reader that follows a failover misses at most one flashblock of the new leader",
          "[cluster][flashblocks]") {
    // The builder publishes a flashblock every 200 ms, so a reader that stalls as long misses one more.
    static constexpr std::chrono::milliseconds interval{200};
    run_steady(interval, [](Steady& steady) {
        auto setup = three_hosts("cluster-flashblocks", {{"OP_CONDUCTOR_WEBSOCKET_ADDR", "127.0.0.1"},
                                                         {"OP_CONDUCTOR_WEBSOCKET_LEADER_ONLY", "true"},
                                                         {"OP_CONDUCTOR_WEBSOCKET_REPLAY_BLOCK", "true"}});
        setup.node_flags = {"--block-time-ms=600", "--flashblocks-port=0"};
        const RelayPorts ports;
        Sites sites{setup};
        for (std::size_t i = 0; i < sites.size(); ++i) {
            auto& site = sites.at(i);
            const auto line = site.node.process().line_with("flashblocks=", time_limit).value();
            site.daemon.set("OP_CONDUCTOR_ROLLUPBOOST_WS_URL", line.substr(line.rfind('=') + 1));
            site.daemon.set("OP_CONDUCTOR_WEBSOCKET_SERVER_PORT", std::to_string(ports.at(i).number()));
        }
        sites.configure_peers();
        REQUIRE(sites.form() == "");
        REQUIRE(sites.sequence());

        FlashblockReader reader{ports};
        const auto old = reader.read(8);
        sites.kill(old);
        const auto& received = reader.received(reader.read(8, old));
        const auto missed = *received.rbegin() - received.size();  // the sequence starts at 1
        steady.expect_within(static_cast<std::int64_t>(missed) * interval, interval);
    });
}
