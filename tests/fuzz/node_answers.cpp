// Reads arbitrary bytes as each answer of a node that the bundled drivers parse. They may throw Failure and
// nothing else, and each transaction that they encode is hexadecimal.
#include <conductor/testing/host.hpp>

#include "core/lib/base/check.hpp"
#include "core/lib/base/hex.hpp"
#include "plugins/driver-op-node/sync_status.hpp"
#include "plugins/driver-op-node/transaction_encoding.hpp"

namespace {

template <class Read>
bool accepted(Read read) {
    try {
        read();
        return true;
    } catch (const conductor::Failure&) {
        return false;
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    static const conductor::testing::Host host;
    const std::string text{data, data + size};
    if (const auto origin = admin::read_origin(text)) CONDUCTOR_CHECK(origin->id.hash != conductor::Hash{});

    const conductor::Json json{&host, text};
    if (!accepted([&] { (void)json.kind(); })) return 0;  // the host gives a driver only valid JSON
    accepted([&] { (void)admin::read_block(json); });
    accepted([&] {
        const auto number = [](const admin::L1Block& block) { return block.id.number; };
        CONDUCTOR_CHECK(std::ranges::is_sorted(admin::read_sync_status(json).l1, std::greater{}, number));
    });
    accepted([&] {
        for (const auto& transaction : admin::encode_transactions(text)) {
            CONDUCTOR_CHECK(transaction.starts_with("0x") && conductor::from_hex(transaction.substr(2)));
            (void)admin::read_origin(transaction);
        }
    });
    return 0;
}
