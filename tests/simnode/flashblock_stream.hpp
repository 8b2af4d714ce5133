// The builder's side of flashblocks: while the node sequences, it publishes one message in rollup-boost's
// format every `interval`. One thread.
#pragma once

#include "core/opstack/relay/server.hpp"
#include "tests/simnode/node.hpp"

namespace conductor::simnode {

struct FlashblockSettings {
    std::optional<std::uint16_t> port;  ///< empty: no stream; 0: any free port
    std::chrono::milliseconds interval{200};
    std::size_t padding{0};  ///< bytes of transaction text in each message
};

class FlashblockStream {
public:
    FlashblockStream(const boost::asio::any_io_executor& executor, Node& node,
                     const FlashblockSettings& settings);

    [[nodiscard]] Result<std::uint16_t> listen() { return server_.listen(); }
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<void> stop() { return server_.stop(); }

private:
    [[nodiscard]] std::string next_message();

    Node& node_;
    FlashblockSettings settings_;
    metrics::Metrics metrics_{"simnode"};
    relay::Server server_;
    BlockHash parent_;
    std::uint64_t index_{0};
};

}  // namespace conductor::simnode
