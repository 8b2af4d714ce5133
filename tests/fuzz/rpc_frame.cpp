// Decodes the input as Raft requests and as responses, whole and in pieces. Decoding must stay within the
// resource limits, and each message must survive a round trip.
#include "core/raft/wire/protocol.hpp"
#include "tests/fuzz/bounds.hpp"

using namespace conductor;
using namespace conductor::wire;

namespace {

Bytes joined(const Pieces& pieces) {
    std::vector<std::uint8_t> all;
    all.reserve(size_of(pieces));
    for (const auto& piece : pieces) all.insert(all.end(), piece.span().begin(), piece.span().end());
    return Bytes::adopt(std::move(all));
}

void check_request(const Request& request) {
    const auto once = joined(encode(request));
    RequestDecoder decoder;
    const auto again = decoder.advance(once);
    fuzz::require(again.has_value() && again->has_value(), "own request does not decode");
    fuzz::require((*again)->consumed == once.size(), "own request is shorter than it was written");
    fuzz::require(joined(encode((*again)->message)) == once, "own request changes when encoded again");
}

void check_reply(Rpc rpc, const Reply& reply) {
    const auto once = encode(reply);
    ReplyDecoder decoder;
    const auto again = decoder.advance(rpc, once);
    fuzz::require(again.has_value() && again->has_value(), "own answer does not decode");
    fuzz::require(encode((*again)->message) == once, "own answer changes when encoded again");
    static_cast<void>(to_consensus(rpc, reply));
}

// The end of a message must not depend on how its bytes were split.
void check_split(const Bytes& bytes, std::size_t consumed) {
    RequestDecoder decoder;
    const auto early = decoder.advance(bytes.slice(0, consumed / 2));
    fuzz::require(early.has_value() && !early->has_value(), "half a request is taken for a whole one");
    const auto whole = decoder.advance(bytes);
    fuzz::require(whole.has_value() && whole->has_value(), "a request is refused when it comes in two pieces");
    fuzz::require((*whole)->consumed == consumed, "a request in two pieces ends elsewhere");
}

void read_requests(Bytes bytes) {
    RequestDecoder decoder;
    static_cast<void>(sender_so_far(bytes));
    while (true) {
        auto framed = decoder.advance(bytes);
        if (!framed || !*framed) return;
        const auto consumed = (*framed)->consumed;
        {
            const auto converted = to_consensus(std::move((*framed)->message));
            static_cast<void>(converted.has_value());
        }
        bytes = bytes.slice(consumed, bytes.size() - consumed);
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const Bytes bytes{nullptr, ByteSpan{data, size}};
    {
        const fuzz::Bounds bounds{size};
        read_requests(bytes);
    }
    RequestDecoder decoder;
    if (const auto framed = decoder.advance(bytes); framed && *framed) {
        check_request((*framed)->message);
        check_split(bytes, (*framed)->consumed);
    }
    for (std::uint8_t rpc = 0; rpc <= 4; ++rpc) {
        ReplyDecoder reply_decoder;
        const fuzz::Bounds bounds{size};
        const auto framed = reply_decoder.advance(static_cast<Rpc>(rpc), bytes);
        if (framed && *framed) check_reply(static_cast<Rpc>(rpc), (*framed)->message);
    }
    return 0;
}
