#include "core/conductor/peer_status/poller.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/conductor/peer_status/status_json.hpp"
#include "core/lib/http/member_call_limit.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::peer_status {

namespace asio = boost::asio;
using asio::as_tuple;
using asio::use_awaitable;

namespace {

constexpr std::int64_t method_not_found = -32601;
// op-conductor logs every unknown method, so it is not asked for `conductor_peerStatus` in every round. An
// upgraded member is recognized after this many rounds, or at once if it missed a poll.
constexpr int rounds_taken_for_go = 30;
// For each member. With the default interval at most three are open.
constexpr int max_open_polls = 4;
constexpr std::size_t max_status_bytes = std::size_t{64} << 10U;

bool does_not_know(const http::RpcFailure& failure) {
    return failure.kind == http::RpcFailure::Kind::remote && failure.code == method_not_found;
}

Tristate read_flag(const std::string& json) {
    if (json == "true") return Tristate::yes;
    return json == "false" ? Tristate::no : Tristate::unknown;
}

}  // namespace

struct Poller::PollResult {
    std::optional<Status> status;
    std::string why;       ///< the error, if there is no status
    bool found_go{false};  ///< this poll has shown that the member lacks `conductor_peerStatus`
};

/// One poll of one member, through one port or both. The first status counts, or else the last failure.
struct Poller::Poll {
    Contact contact;
    Instant asked;
    int open_calls{0};
    bool answered{false};
    std::string why{};
};

Poller::Poller(asio::io_context& core, ServerId self, PollerSettings settings, Table& table,
               Callbacks callbacks)
    : core_{core},
      self_{std::move(self)},
      settings_{settings},
      table_{table},
      callbacks_{std::move(callbacks)},
      timer_{core} {
    settings_.limit = std::min(settings_.limit, settings_.interval);
}

void Poller::set_contacts(std::vector<Contact> contacts) {
    std::vector<Known> known;
    known.reserve(contacts.size());
    for (auto& contact : contacts) {
        const auto* const before = find(contact);
        known.push_back(before != nullptr ? *before : Known{});
        known.back().contact = std::move(contact);
    }
    known_ = std::move(known);
    update_members();
    poll_now();
    if (!std::exchange(running_, true)) tasks_.spawn(core_.get_executor(), run());
}

void Poller::update_members() {
    std::vector<Member> members;
    members.reserve(known_.size());
    for (const auto& peer : known_) members.push_back(peer.contact.member);
    table_.set_members(members);
}

// Null unless member and address are both unchanged.
Poller::Known* Poller::find(const Contact& contact) {
    const auto found = std::ranges::find_if(known_, [&](const Known& peer) {
        return peer.contact.member.id == contact.member.id && peer.contact.url == contact.url &&
               peer.contact.member.reach == contact.member.reach;
    });
    return found == known_.end() ? nullptr : &*found;
}

// A round is reported only when all members have responded or its limit has passed. An earlier report would
// contain outdated responses from the previous round.
asio::awaitable<void> Poller::run() {
    while (true) {
        const auto began = now();
        const auto next = began + settings_.interval;
        poll_now_ = false;
        begin_round(began);
        while (awaits_response() && now() < began + settings_.limit) {
            timer_.expires_after(began + settings_.limit - now());
            (void)co_await timer_.async_wait(as_tuple(use_awaitable));
        }
        end_round();
        while (!poll_now_ && now() < next) {
            timer_.expires_after(next - now());
            (void)co_await timer_.async_wait(as_tuple(use_awaitable));
        }
    }
}

// A member is asked although an earlier poll is still open, because that one may wait on a dead connection.
void Poller::begin_round(Instant began) {
    round_began_ = began;
    for (auto& peer : known_) {
        peer.awaited = true;
        begin_poll(peer, began);
    }
}

// Each port has its own limit, so that one which hangs does not keep the other from being asked.
void Poller::begin_poll(Known& peer, Instant began) {
    const bool by_raft =
        callbacks_.ask_raft_port && peer.rpc_rounds == 0 && peer.open_questions < max_open_polls;
    const bool reported = std::exchange(peer.reported, false);
    const bool by_rpc =
        !(by_raft && reported) && peer.contact.member.reach != Reach::none && peer.open_polls < max_open_polls;
    peer.rpc_rounds = std::max(peer.rpc_rounds - 1, 0);
    const auto poll = std::make_shared<Poll>(Poll{peer.contact, began, int{by_raft} + int{by_rpc}});
    if (by_rpc) {
        ++peer.open_polls;
        const bool known_as_go = peer.go_rounds > 0;
        if (known_as_go) --peer.go_rounds;
        tasks_.spawn(core_.get_executor(), ask(poll, known_as_go));
    }
    if (!by_raft) return;
    ++peer.open_questions;
    callbacks_.ask_raft_port(peer.contact.member.id,
                             [this, poll](const auto& text) { take_report(*poll, text); });
}

void Poller::take_report(Poll& poll, const Result<std::string, ErrorText>& text) {
    auto* const peer = find(poll.contact);
    if (peer == nullptr) return;
    peer->open_questions = std::max(peer->open_questions - 1, 0);
    PollResult result{text && text->size() <= max_status_bytes ? read_status(*text) : std::nullopt, {}};
    peer->reported = result.status.has_value();
    if (result.status && result.status->id == poll.contact.member.id && callbacks_.reported)
        callbacks_.reported(*result.status);
    if (text && !result.status) peer->rpc_rounds = rounds_taken_for_go;
    if (poll.why.empty()) poll.why = text ? "its Raft port gives no report" : text.error().text;
    settle(poll, std::move(result));
}

bool Poller::awaits_response() const {
    return std::ranges::any_of(known_, &Known::awaited);
}

void Poller::end_round() {
    round_began_.reset();
    for (auto& peer : known_) {
        if (!std::exchange(peer.awaited, false)) continue;
        for (auto& note : table_.silent(now(), peer.contact.member.id)) peer.unexplained = std::move(note);
    }
    callbacks_.round_ended();
}

asio::awaitable<void> Poller::ask(std::shared_ptr<Poll> poll, bool known_as_go) {
    const auto& contact = poll->contact;
    const auto limit = http::member_call_limit(settings_.limit);
    PollResult result;
    if (!known_as_go) {
        auto call = contact.query("conductor_peerStatus", limit, max_status_bytes);
        call.callee = Callee::member;  // the table compares the id; op-conductor's answers have none
        const auto answer = co_await rpc_.call(std::move(call));
        if (answer) result.status = read_status(*answer);
        result.found_go = !answer && does_not_know(answer.error());
        if (!answer && !result.found_go) result.why = answer.error().message;
    }
    if (known_as_go || result.found_go)
        result.status = co_await poll_op_conductor(contact, poll->asked + limit);
    auto* const peer = find(contact);
    if (peer == nullptr) co_return;                        // the member was removed, or its address has changed
    peer->open_polls = std::max(peer->open_polls - 1, 0);  // it may have been removed and added again
    if (!result.why.empty()) poll->why = result.why;
    settle(*poll, std::move(result));
}

void Poller::settle(Poll& poll, PollResult result) {
    auto* const peer = find(poll.contact);
    const auto asked = poll.asked;
    const bool responded = result.status.has_value();
    const bool is_last = --poll.open_calls == 0;
    if (asked < peer->settled) return;  // a later poll has overtaken this one
    if (poll.answered || (!responded && !is_last)) return;
    poll.answered = responded;
    result.why = poll.why;
    if (asked == round_began_) peer->awaited = false;
    record_result(*peer, asked, std::move(result));
    if (round_began_ && !awaits_response()) timer_.cancel();
    if (!round_began_ && responded) callbacks_.round_ended();
}

// The member may have written its response at any time after `asked`, so the age counts from then.
void Poller::record_result(Known& peer, Instant asked, PollResult result) {
    const auto& id = peer.contact.member.id;
    peer.settled = asked;
    if (!result.status) {
        peer.go_rounds = peer.rpc_rounds = 0;
        return report(peer, table_.silent(now(), id, result.why), result.why);
    }
    if (result.found_go) peer.go_rounds = rounds_taken_for_go;
    // The guessed address leads back to this member.
    if (result.status->id == self_ && peer.contact.member.reach == Reach::guessed) {
        peer.contact.member.reach = Reach::none;
        peer.awaited = false;
        return update_members();
    }
    if (now() - asked > 2 * settings_.interval) {  // the table would not count it any more
        const std::string why = "the response took more than two poll intervals";
        return report(peer, table_.silent(now(), id, why), why);
    }
    report(peer, table_.answered(asked, id, std::move(*result.status)), {});
}

// A member whose late response has arrived gets neither the warning nor its end.
void Poller::report(Known& peer, std::vector<Note> notes, const std::string& why) {
    if (auto silence = std::exchange(peer.unexplained, std::nullopt)) {
        if (!why.empty()) silence->detail += ": " + why;
        if (std::erase_if(notes, [](const Note& note) { return note.kind == NoteKind::back; }) == 0)
            notes.push_back(std::move(*silence));
    }
    for (const auto& note : notes) callbacks_.noted(note);
}

// A method that returns an error leaves its fact unknown. If all three do, the server is no conductor.
asio::awaitable<std::optional<Status>> Poller::poll_op_conductor(const Contact& contact, Instant until) {
    Tristate healthy{};
    Tristate paused{};
    Tristate overridden{};
    const std::vector<std::pair<std::string, Tristate*>> questions{{"conductor_sequencerHealthy", &healthy},
                                                                   {"conductor_paused", &paused},
                                                                   {"conductor_leaderOverridden", &overridden}};
    for (const auto& [method, flag] : questions) {
        auto call = contact.query(method, std::max(until - now(), Duration::zero()), max_status_bytes);
        const auto answer = co_await rpc_.call(std::move(call));
        if (answer)
            *flag = read_flag(*answer);
        else if (answer.error().kind != http::RpcFailure::Kind::remote)
            co_return std::nullopt;
    }
    if (healthy == Tristate::unknown && paused == Tristate::unknown && overridden == Tristate::unknown)
        co_return std::nullopt;
    Status status;
    status.protocol = Protocol::go;
    if (healthy != Tristate::unknown)
        status.health = healthy == Tristate::yes ? Health::healthy : Health::unhealthy;
    status.paused = paused;
    status.overridden = overridden;
    co_return status;
}

}  // namespace conductor::peer_status
