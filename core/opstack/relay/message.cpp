#include "core/opstack/relay/message.hpp"

#include <zlib.h>

#include <array>
#include <optional>
#include <random>

namespace conductor::relay {

namespace {

constexpr unsigned final_bit = 0x80;
constexpr unsigned compressed_bit = 0x40;
constexpr unsigned mask_bit = 0x80;

Frame data_frame(Opcode opcode, unsigned flags, std::string_view payload) {
    std::string frame;
    frame.reserve(payload.size() + 10);
    frame += static_cast<char>(final_bit | flags | static_cast<unsigned>(opcode));
    if (payload.size() < 126) {
        frame += static_cast<char>(payload.size());
    } else {
        const bool wide = payload.size() > 0xffff;
        frame += static_cast<char>(wide ? 127 : 126);
        for (unsigned bytes = wide ? 8 : 2; bytes > 0; --bytes)
            frame += static_cast<char>(payload.size() >> (8 * (bytes - 1)));
    }
    frame += payload;
    return std::make_shared<const std::string>(std::move(frame));
}

/// Empty if the result would not be smaller than `payload`.
std::optional<std::string> deflated(std::string_view payload, int window_bits) {
    z_stream stream{};
    if (::deflateInit2_(&stream, Z_BEST_SPEED, Z_DEFLATED, -window_bits, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
                        sizeof stream) != Z_OK)
        return std::nullopt;
    std::string out(payload.size(), '\0');
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(payload.data()));
    stream.avail_in = static_cast<uInt>(payload.size());
    stream.next_out = reinterpret_cast<Bytef*>(out.data());
    stream.avail_out = static_cast<uInt>(out.size());
    const bool complete = ::deflate(&stream, Z_SYNC_FLUSH) == Z_OK && stream.avail_out > 0;
    const std::size_t size = stream.total_out;
    ::deflateEnd(&stream);
    if (!complete) return std::nullopt;
    out.resize(size - 4);  // the receiver appends the flush marker 00 00 ff ff itself
    return out;
}

}  // namespace

std::string control_frame(Opcode opcode, std::string_view payload, bool masked) {
    std::string frame;
    frame += static_cast<char>(final_bit | static_cast<unsigned>(opcode));
    frame += static_cast<char>((masked ? mask_bit : 0U) | payload.size());
    std::array<char, 4> mask{};
    if (masked) {
        std::random_device entropy;
        for (auto& byte : mask) byte = static_cast<char>(entropy());
        frame.append(mask.data(), mask.size());
    }
    for (std::size_t i = 0; i < payload.size(); ++i) frame += static_cast<char>(payload[i] ^ mask[i % 4]);
    return frame;
}

Message::Message(std::string_view payload, Opcode opcode)
    : opcode_{opcode}, size_{payload.size()}, plain_{data_frame(opcode, 0, payload)} {}

std::string_view Message::payload() const {
    return std::string_view{*plain_}.substr(plain_->size() - size_);
}

const Frame& Message::frame(int window_bits) {
    if (window_bits == 0) return plain_;
    auto& cached = compressed_[window_bits];
    if (!cached) {
        const auto smaller = deflated(payload(), window_bits);
        cached = smaller ? data_frame(opcode_, compressed_bit, *smaller) : plain_;
    }
    return cached;
}

}  // namespace conductor::relay
