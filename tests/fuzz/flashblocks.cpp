// Each line of the input is a message of the builder, or the request target of a new client if it begins with
// `/`. A replay must be the newest flashblocks of one block, without a gap. The frames of the last message must
// carry exactly that message.
#include <zlib.h>

#include <algorithm>

#include "core/lib/base/check.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/opstack/relay/current_block.hpp"

using namespace conductor;

namespace {

struct Flashblock {
    std::string_view text;
    std::uint64_t index;
    std::string payload_id;
};

void check_is_end_of(std::span<const relay::Message> replay, const std::vector<Flashblock>& block) {
    CONDUCTOR_CHECK(replay.size() <= block.size());
    CONDUCTOR_CHECK(std::ranges::equal(replay, std::span{block}.last(replay.size()), {},
                                       &relay::Message::payload, &Flashblock::text));
}

std::string inflated(std::string_view body, int window_bits, std::size_t expected_size) {
    auto in = std::string{body}.append("\0\0\xff\xff", 4);  // RFC 7692 leaves the flush marker out
    std::string out(expected_size + 1, '\0');
    z_stream stream{};
    CONDUCTOR_CHECK(::inflateInit2_(&stream, -window_bits, ZLIB_VERSION, sizeof stream) == Z_OK);
    stream.next_in = reinterpret_cast<Bytef*>(in.data());
    stream.avail_in = static_cast<uInt>(in.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    CONDUCTOR_CHECK(::inflate(&stream, Z_SYNC_FLUSH) == Z_OK);
    out.resize(stream.total_out);
    ::inflateEnd(&stream);
    return out;
}

void check_frame(std::string_view payload, int window_bits) {
    relay::Message message{payload, relay::Opcode::text};
    const std::string_view frame = *message.frame(window_bits);
    const auto byte = [&](std::size_t at) -> std::size_t { return static_cast<unsigned char>(frame.at(at)); };
    const std::size_t head = byte(1) == 127 ? 10 : byte(1) == 126 ? 4 : 2;
    std::size_t length = head == 2 ? byte(1) : 0;
    for (std::size_t at = 2; at < head; ++at) length = length << 8U | byte(at);
    const auto body = frame.substr(head);
    CONDUCTOR_CHECK(body.size() == length);
    if (byte(0) == 0x81) return CONDUCTOR_CHECK(body == payload);
    CONDUCTOR_CHECK(byte(0) == 0xc1 && window_bits != 0);
    CONDUCTOR_CHECK(body.size() < payload.size());
    CONDUCTOR_CHECK(inflated(body, window_bits, payload.size()) == payload);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    constexpr std::size_t most_flashblocks = 256;
    relay::CurrentBlock current;
    std::vector<Flashblock> block;
    std::string_view last;
    for (const auto line : text::split({reinterpret_cast<const char*>(data), size}, '\n')) {
        if (line.starts_with('/')) {
            const auto replay = current.flashblocks_for(line);
            check_is_end_of(replay, block);
            if (line.find('?') == std::string_view::npos)
                CONDUCTOR_CHECK(replay.size() == current.flashblocks().size());
            continue;
        }
        current.add({line, relay::Opcode::text});
        if (!line.empty()) last = line;
        const auto message = json::View::parse(line);
        if (const auto index = message["index"].u64()) {
            Flashblock next{line, *index, message["payload_id"].string().value_or("")};
            if (!block.empty() && (next.index == 0 || next.payload_id != block.back().payload_id))
                block.clear();
            block.push_back(std::move(next));
        }
        CONDUCTOR_CHECK(current.flashblocks().size() == (block.size() <= most_flashblocks ? block.size() : 0));
    }
    check_is_end_of(current.flashblocks(), block);
    check_frame(last, 0);
    check_frame(last, 9 + static_cast<int>(size % 7));
    return 0;
}
