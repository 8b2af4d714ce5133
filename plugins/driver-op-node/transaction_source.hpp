// Fetches the transactions of a block in binary form. rollup-boost serves no batches, and the engine port
// behind it may serve no raw transactions, so there are several ways
// (docs/design/sequencer-node.md#reading-a-payload-back). Blocks the calling thread.
#pragma once

#include <conductor/cpp/host.hpp>
#include <string>
#include <vector>

namespace admin {

/// `block` is a result of eth_getBlockByNumber. Tries raw transactions at each of `endpoints`, then the full
/// block at each. If all attempts fail, the thrown Failure names the method, endpoint and error of each.
[[nodiscard]] std::vector<std::string> fetch_transactions(const conductor::Host& host,
                                                          const conductor_call& call,
                                                          const std::vector<std::string>& endpoints,
                                                          const conductor::Json& block);

}  // namespace admin
