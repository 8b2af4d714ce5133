// Reads arbitrary bytes as the messages of a plugin's process. The pieces in which they arrive must not matter,
// and the accepted messages must be exactly these bytes.
#include "core/lib/base/check.hpp"
#include "core/plugin/isolation/messages.hpp"

namespace {

using namespace conductor::plugin::isolation;

std::optional<std::string> written_again(std::string_view bytes, std::size_t piece) {
    MessageReader<Notice> reader;
    std::string out;
    for (std::size_t at = 0; at < bytes.size(); at += piece) {
        const auto notices = reader.take(bytes.substr(at, piece));
        if (!notices) return std::nullopt;
        for (const auto& notice : *notices) out += encode(notice);
    }
    return out;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes{reinterpret_cast<const char*>(data), size};
    const auto whole = written_again(bytes, size);
    CONDUCTOR_CHECK(whole == written_again(bytes, 3));
    CONDUCTOR_CHECK(!whole || bytes.starts_with(*whole));
    return 0;
}
