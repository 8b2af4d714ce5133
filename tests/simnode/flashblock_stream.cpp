#include "tests/simnode/flashblock_stream.hpp"

#include "core/conductor/payload/transcode.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"
#include "tests/simnode/json.hpp"

namespace conductor::simnode {

FlashblockStream::FlashblockStream(const boost::asio::any_io_executor& executor, Node& node,
                                   const FlashblockSettings& settings)
    : node_{node},
      settings_{settings},
      server_{executor,
              {.address = "127.0.0.1", .port = settings.port.value_or(0), .max_clients = 64},
              [] { return true; },
              metrics_} {}

boost::asio::awaitable<void> FlashblockStream::run() {
    for (auto due = now();; due = std::max(due + settings_.interval, now())) {
        co_await pause_for(due - now());
        if (node_.active() && !node_.misbehaviour.stalled)
            server_.publish(next_message(), relay::Opcode::text, now());
    }
}

std::string FlashblockStream::next_message() {
    const auto& head = node_.chain().own_head();
    if (std::exchange(parent_, head.hash) != head.hash) index_ = 0;
    const auto number = head.number.value() + 1;
    json::Object out;
    out.add("payload_id", to_hex(head.hash).substr(0, 18)).add("index", index_);
    if (index_++ == 0)
        out.add("base",
                json::Object{}.add("parent_hash", to_hex(head.hash)).add("block_number", quantity(number)));
    out.add("diff",
            json::Object{}.add("transactions", json::Array{}.add("0x" + std::string(settings_.padding, '0'))));
    return out
        .add("metadata", json::Object{}.add("block_number", number).add("sequence", ++node_.counts.flashblocks))
        .text();
}

}  // namespace conductor::simnode
