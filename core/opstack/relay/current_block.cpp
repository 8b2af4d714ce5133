#include "core/opstack/relay/current_block.hpp"

#include "core/lib/base/json_view.hpp"

namespace conductor::relay {

void CurrentBlock::add(Message message) {
    constexpr std::size_t max_count = 256;
    constexpr std::size_t max_bytes = std::size_t{32} << 20U;

    const auto flashblock = json::View::parse(message.payload());
    const auto index = flashblock["index"].u64();
    if (!index) return;
    auto payload_id = flashblock["payload_id"].string().value_or("");
    if (*index == 0 || payload_id != payload_id_) clear();
    payload_id_ = std::move(payload_id);
    ++count_;
    bytes_ += message.payload().size();
    flashblocks_.push_back(std::move(message));
    if (count_ > max_count || bytes_ > max_bytes) flashblocks_.clear();
}

void CurrentBlock::clear() {
    flashblocks_.clear();
    count_ = 0;
    bytes_ = 0;
}

}  // namespace conductor::relay
