#include "core/conductor/peer_status/membership_query.hpp"

#include <algorithm>
#include <utility>

#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/json_view.hpp"
#include "core/lib/http/member_call_limit.hpp"

namespace conductor::peer_status {

namespace asio = boost::asio;

namespace {

// A hundred members with long names need a tenth of this.
constexpr std::size_t membership_limit = std::size_t{256} << 10U;

void read_voters(PeerAnswer& peer, const ServerId& self) {
    const auto membership = json::View::parse(peer.answer);
    peer.version = LogIndex{membership["version"].u64().value_or(0)};
    for (const auto& server : membership["servers"].elements())
        if (server["id"].string() != self.text() && server["suffrage"].u64().value_or(0) == 0)
            peer.other_voters = true;
}

// On a host that is cut off, names do not resolve either.
bool is_out_of_reach(const http::RpcFailure& failure) {
    using enum http::Errc;
    return failure.kind == http::RpcFailure::Kind::transport &&
           (failure.cause == timed_out || failure.cause == unreachable || failure.cause == no_address);
}

}  // namespace

MembershipAnswer read_membership(std::string_view text, const ServerId& self,
                                 const std::vector<std::string>& addresses) {
    const auto servers = json::View::parse(text)["servers"];
    if (!servers.exists() || !(servers.is_null() || servers.is_array())) return MembershipAnswer::silent;
    auto membership = MembershipAnswer::no_cluster;
    for (const auto& server : servers.elements()) {
        const auto id = server["id"].string();
        if (!id) return MembershipAnswer::silent;
        if (membership != MembershipAnswer::listed) membership = MembershipAnswer::not_listed;
        const auto address = server["addr"].string();
        const bool here = address && std::ranges::find(addresses, *address) != addresses.end();
        if (here || *id == self.text()) membership = MembershipAnswer::listed;
    }
    return membership;
}

MembershipQuery::MembershipQuery(asio::io_context& core, ServerId self, Duration limit)
    : core_{core}, self_{std::move(self)}, limit_{http::member_call_limit(limit)} {}

void MembershipQuery::ask(std::vector<Contact> contacts, Done done) {
    CONDUCTOR_CHECK(asking_ == 0);
    answers_.clear();
    if (contacts.empty()) return done({});
    asking_ = contacts.size();
    done_ = std::move(done);
    for (const auto& peer : contacts) answers_.push_back({peer.member.id, MembershipAnswer::silent});
    for (std::size_t index = 0; index < contacts.size(); ++index)
        tasks_.spawn(core_.get_executor(), ask_one(std::move(contacts[index]), index));
}

std::vector<PeerAnswer> MembershipQuery::read_again(std::vector<PeerAnswer> answers) const {
    for (auto& peer : answers)
        if (!peer.answer.empty()) peer.membership = read_membership(peer.answer, self_, addresses_);
    return answers;
}

asio::awaitable<void> MembershipQuery::ask_one(Contact contact, std::size_t index) {
    auto call = contact.query("conductor_clusterMembership", limit_, membership_limit);
    const auto answer = co_await rpc_.call(std::move(call));
    if (answer) {
        answers_[index].membership = read_membership(*answer, self_, addresses_);
        answers_[index].answer = *answer;
        read_voters(answers_[index], self_);
    } else {
        answers_[index].out_of_reach = is_out_of_reach(answer.error());
    }
    // This order matters to two members that bootstrap at once
    // (docs/design/identity.md#two-members-bootstrap-at-once).
    if (answers_[index].membership != MembershipAnswer::silent) {
        auto second_call = contact.query("conductor_peerStatus", limit_, membership_limit);
        const auto told = co_await rpc_.call(std::move(second_call));
        auto& peer = answers_[index];
        peer.status_missing = !told && told.error().kind != http::RpcFailure::Kind::remote;
        if (const auto status = told ? read_status(*told) : std::nullopt) {
            peer.answers_as = status->id;
            peer.cluster_id = status->cluster_id;
            peer.founding = status->founding;
        }
    }
    if (--asking_ > 0) co_return;
    const auto done = std::exchange(done_, {});
    const auto answers = std::exchange(answers_, {});
    done(answers);
}

}  // namespace conductor::peer_status
