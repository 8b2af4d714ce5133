// Valid SSZ must survive a JSON round trip, become the head through an entry and through a snapshot, and be
// hashable. Invalid SSZ must yield an error message.
#include <algorithm>

#include "core/conductor/payload/block_hash.hpp"
#include "core/conductor/payload/layout.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/conductor/payload/unsafe_head.hpp"
#include "core/lib/base/check.hpp"

using namespace conductor;
using namespace conductor::payload;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const auto ssz = Bytes::copy_of(ByteSpan{data, size});
    UnsafeHead head;
    const auto applied = head.apply(ssz);
    // A beacon root could begin with the reset prefix too, but an entry with this prefix is always a reset.
    if (is_reset_entry(ssz.span())) {
        CONDUCTOR_CHECK(applied.accepted() == (applied.effect == Effect::reset));
        CONDUCTOR_CHECK(applied.accepted() == head.head().has_value());
        return 0;
    }
    const auto envelope = envelope_from_ssz(ssz);
    if (!envelope) {
        CONDUCTOR_CHECK(!envelope.error().text.empty());
        CONDUCTOR_CHECK(!envelope.error().precise.empty());
        CONDUCTOR_CHECK(applied.error == (size == 0 ? "log data is nil or empty" : envelope.error().text));
        return 0;
    }
    CONDUCTOR_CHECK(applied.effect == Effect::moved);
    CONDUCTOR_CHECK(head.snapshot() == ssz);
    CONDUCTOR_CHECK(head.apply(reset_entry(*envelope)).effect == Effect::reset);
    CONDUCTOR_CHECK(head.restore(ssz));
    (void)block_hash(*envelope);

    const auto fields = fields_of(*envelope);
    const bool root_dropped = std::ranges::equal(fields.withdrawals_root, layout::empty_trie_root);
    const auto again = envelope_from_json(envelope_to_json(*envelope), {.strict = false});
    CONDUCTOR_CHECK(again);
    CONDUCTOR_CHECK(root_dropped || again->ssz == ssz);
    return 0;
}
