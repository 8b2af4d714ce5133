// Decoding a Raft configuration must stay within the resource limits, and the result must survive a round trip.
#include "core/raft/wire/entry.hpp"
#include "tests/fuzz/bounds.hpp"

using namespace conductor;
using namespace conductor::wire;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteSpan bytes{data, size};
    {
        const fuzz::Bounds bounds{size};
        const auto configuration = decode_configuration(bytes);
        if (!configuration) return 0;
    }
    const auto configuration = decode_configuration(bytes);
    const auto once = encode_configuration(*configuration);
    const auto again = decode_configuration(once.span());
    fuzz::require(again.has_value(), "own configuration does not decode");
    fuzz::require(*again == *configuration, "a configuration changes on its way");
    fuzz::require(encode_configuration(*again) == once, "own configuration changes when encoded again");
    return 0;
}
