#include "core/lib/auth/base64.hpp"

#include <openssl/evp.h>

#include <cstdint>
#include <vector>

#include "core/lib/base/bytes.hpp"

namespace conductor::auth {

std::string to_base64(std::string_view text) {
    std::vector<std::uint8_t> digits((text.size() + 2) / 3 * 4 + 1);  // OpenSSL appends a zero byte
    ::EVP_EncodeBlock(digits.data(), byte_view(text).data(), static_cast<int>(text.size()));
    return {digits.begin(), digits.end() - 1};
}

std::optional<std::string> from_base64(std::string_view encoded) {
    const auto digits = encoded.substr(0, encoded.find('='));
    const auto padding = encoded.substr(digits.size());
    if (encoded.size() % 4 != 0 || (!padding.empty() && padding != "=" && padding != "==")) return std::nullopt;
    std::vector<std::uint8_t> bytes(encoded.size() / 4 * 3);
    const int size =
        ::EVP_DecodeBlock(bytes.data(), byte_view(encoded).data(), static_cast<int>(encoded.size()));
    if (size != static_cast<int>(bytes.size())) return std::nullopt;
    // OpenSSL decodes the padding as zeros.
    return std::string{as_text(bytes).substr(0, bytes.size() - padding.size())};
}

}  // namespace conductor::auth
