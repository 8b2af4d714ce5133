#include "core/raft/node/leader_watch.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/raft/transport/dial.hpp"

namespace conductor::raft_node {

namespace asio = boost::asio;
using namespace std::chrono_literals;

namespace {

constexpr auto between_dials = 50ms;
constexpr auto dial_limit = 500ms;  // a refusal arrives within one round trip
constexpr int refusals_needed = 2;

}  // namespace

asio::awaitable<bool> refuses_connections(std::string address) {
    const auto socket = co_await transport::dial(std::move(address), dial_limit, Callee::member);
    co_return !socket && socket.error() == asio::error::connection_refused;
}

void LeaderWatch::left(const ServerId& member) {
    auto suspect = deps_.suspect(member);
    if (suspect) tasks_.spawn(core_.get_executor(), probe(member, std::move(*suspect), ++round_));
}

bool LeaderWatch::is_unchanged(const ServerId& member, const Suspect& suspect, std::uint64_t round) const {
    return round == round_ && deps_.suspect(member) == suspect;
}

asio::awaitable<void> LeaderWatch::probe(ServerId member, Suspect suspect, std::uint64_t round) {
    int refusals = 0;
    asio::steady_timer timer{core_};
    while (true) {
        const bool refused = co_await deps_.refuses(suspect.address);
        if (!is_unchanged(member, suspect, round)) co_return;
        refusals = refused ? refusals + 1 : 0;
        if (refusals == refusals_needed) co_return deps_.gone(member, suspect);
        timer.expires_after(between_dials);
        const auto [cancelled] = co_await timer.async_wait(asio::as_tuple(asio::use_awaitable));
        if (cancelled || !is_unchanged(member, suspect, round)) co_return;
    }
}

}  // namespace conductor::raft_node
