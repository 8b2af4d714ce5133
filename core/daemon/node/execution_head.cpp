#include "core/daemon/node/execution_head.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/json_view.hpp"

namespace conductor::daemon {

namespace {

// The response has 69 bytes for each transaction hash, so this is enough for 970,000 transactions.
constexpr std::size_t answer_limit = std::size_t{64} << 20U;

}  // namespace

std::optional<peer_status::Head> head_in(std::string_view block) {
    const auto fields = json::View::parse(block);
    const auto number = fields["number"].u64();
    const auto bytes = from_hex(fields["hash"].string().value_or(""));
    BlockHash hash;
    if (!number || !bytes || bytes->size() != hash.bytes.size()) return std::nullopt;
    std::ranges::copy(*bytes, hash.bytes.begin());
    return peer_status::Head{BlockNumber{*number}, hash};
}

void ExecutionHead::ask(Done done) {
    if (!node_) return done(std::nullopt);
    waiting_.push_back(std::move(done));
    if (waiting_.size() == 1) tasks_.spawn(core_.get_executor(), query());
}

boost::asio::awaitable<void> ExecutionHead::query() {
    http::RpcCall call{*node_, "eth_getBlockByNumber", R"(["latest",false])"};
    call.limit = limit_;
    call.answer_limit = answer_limit;
    call.repeat = http::Repeat::once;
    const auto answer = co_await rpc_.call(std::move(call));
    const auto head = answer ? head_in(*answer) : std::nullopt;
    for (const auto& done : std::exchange(waiting_, {})) done(head);
}

}  // namespace conductor::daemon
