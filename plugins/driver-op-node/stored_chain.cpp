#include "plugins/driver-op-node/stored_chain.hpp"

#include <algorithm>

namespace admin {

std::optional<conductor::Hash> StoredChain::read(const conductor_call& call, std::uint64_t number,
                                                 conductor_sink envelope) const {
    const auto* host = host_.raw();
    const auto* service =
        static_cast<const conductor_stored_blocks*>(host->service(host, CONDUCTOR_STORED_BLOCKS));
    conductor::Hash hash{};
    const conductor_status status =
        service == nullptr ? CONDUCTOR_UNSUPPORTED : service->read(host, &call, number, hash.data(), envelope);
    if (status == CONDUCTOR_NOT_FOUND) return std::nullopt;
    if (status != CONDUCTOR_OK)
        throw conductor::Failure(CONDUCTOR_REMOTE_ERROR, "the conductor's log cannot be read");
    return hash;
}

std::optional<conductor::Hash> StoredChain::hash_at(const conductor_call& call, std::uint64_t number) const {
    return read(call, number, {});
}

std::optional<std::string> StoredChain::envelope_of(const conductor_call& call,
                                                    const conductor_block& block) const {
    std::string envelope;
    if (read(call, block.number, conductor::into(envelope)) != hash_of(block)) return std::nullopt;
    return envelope;
}

std::optional<StoredChain::Block> StoredChain::block_at(const conductor_call& call, std::uint64_t number) {
    const std::scoped_lock lock{mutex_};
    const auto hash = hash_at(call, number);
    if (!hash) return std::nullopt;
    if (*hash == hash_of(last_.header)) return last_;
    std::string envelope;
    if (read(call, number, conductor::into(envelope)) != hash) return std::nullopt;
    const auto payload = host_.json(envelope).at("/executionPayload");
    Block block;
    block.header.number = number;
    std::ranges::copy(*hash, block.header.hash);
    std::ranges::copy(payload.hash("/parentHash"), block.header.parent);
    if (payload.kind("/transactions/0") == CONDUCTOR_JSON_STRING)
        block.origin = read_origin(payload.string("/transactions/0"));
    return last_ = block;
}

}  // namespace admin
