// Reads and writes the little-endian numbers of the store's files. Pure.
#pragma once

#include <boost/endian/conversion.hpp>
#include <concepts>
#include <cstdint>

namespace conductor::storage {

template <std::unsigned_integral T>
void put(std::uint8_t* at, T value) noexcept {
    boost::endian::endian_store<T, sizeof(T), boost::endian::order::little>(at, value);
}

template <std::unsigned_integral T>
[[nodiscard]] T get(const std::uint8_t* at) noexcept {
    return boost::endian::endian_load<T, sizeof(T), boost::endian::order::little>(at);
}

}  // namespace conductor::storage
