// An IPv4 or IPv6 network as `raft.allow-cidr` writes it: `10.0.0.0/8`, `fd00::/8` or a single address. Pure.
#pragma once

#include <arpa/inet.h>

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/lib/base/text.hpp"

namespace conductor {

class IpNetwork {
public:
    [[nodiscard]] static std::optional<IpNetwork> parse(std::string_view cidr) {
        const auto slash = cidr.find('/');
        const std::string address{cidr.substr(0, slash)};
        const bool v4 = address.find(':') == std::string::npos;
        IpNetwork network;
        if (inet_pton(v4 ? AF_INET : AF_INET6, address.c_str(), network.bytes_.data()) != 1)
            return std::nullopt;
        network.prefix_ = network.bits_ = v4 ? 32 : 128;
        if (slash != std::string_view::npos)
            network.prefix_ = text::to_integer<std::size_t>(cidr.substr(slash + 1)).value_or(SIZE_MAX);
        if (network.prefix_ > network.bits_) return std::nullopt;
        return network;
    }

    /// `address` has 4 or 16 bytes in network order.
    [[nodiscard]] bool contains(std::span<const std::uint8_t> address) const {
        if (address.size() * 8 != bits_) return false;
        for (std::size_t bit = 0; bit < prefix_; ++bit)
            if (((address[bit / 8] ^ bytes_[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
        return true;
    }

private:
    std::array<std::uint8_t, 16> bytes_{};
    std::size_t bits_{0};
    std::size_t prefix_{0};
};

}  // namespace conductor
