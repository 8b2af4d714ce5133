#include "core/peer_status/poller.hpp"

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/peer_status/status_json.hpp"
#include "core/runtime/clock.hpp"

namespace conductor::peer_status {

namespace asio = boost::asio;
using asio::as_tuple;
using asio::use_awaitable;

namespace {

constexpr std::int64_t method_not_found = -32601;
// op-conductor logs every unknown method, so it is not asked for `conductor_peerStatus` in every round. An
// upgraded member is recognized after this many rounds, or at once if it missed a poll.
constexpr int rounds_taken_for_go = 30;
constexpr std::size_t answer_limit = std::size_t{64} << 10U;

bool does_not_know(const http::RpcFailure& failure) {
    return failure.kind == http::RpcFailure::Kind::remote && failure.code == method_not_found;
}

Tristate read_flag(const std::string& json) {
    if (json == "true") return Tristate::yes;
    return json == "false" ? Tristate::no : Tristate::unknown;
}

}  // namespace

// Classes with constructors: GCC 12 destroys an aggregate within a co_await expression twice.
struct Poller::PollRequest {
    PollRequest(const Contact& contact, Instant end)
        : url{contact.url}, token{contact.token}, trust{contact.trust}, until{end} {}
    http::Url url;
    std::string token;
    std::shared_ptr<const TlsTrust> trust;
    Instant until;
};

struct Poller::PollResult {
    PollResult() = default;
    std::optional<Status> status;
    std::string why;  ///< the error, if there is no status
    bool is_go{false};
    bool asked_anew{false};  ///< this poll tried `conductor_peerStatus`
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
        auto* const before = find(contact);
        known.push_back({std::move(contact), before != nullptr ? before->go_rounds : 0});
    }
    known_ = std::move(known);
    update_members();
    hurry_ = true;
    timer_.cancel();
    if (!std::exchange(running_, true)) tasks_.spawn(core_.get_executor(), run());
}

void Poller::update_members() {
    std::vector<Member> members;
    members.reserve(known_.size());
    for (const auto& one : known_) members.push_back(one.contact.member);
    table_.set_members(members);
}

// Null unless member and address are both unchanged.
Poller::Known* Poller::find(const Contact& contact) {
    const auto found = std::ranges::find_if(known_, [&](const Known& one) {
        return one.contact.member.id == contact.member.id && one.contact.url == contact.url &&
               one.contact.member.reach == contact.member.reach;
    });
    return found == known_.end() ? nullptr : &*found;
}

// A round is reported only when all members have responded or timed out. An earlier report would contain
// outdated responses from the previous round.
asio::awaitable<void> Poller::run() {
    while (true) {
        const auto next = now() + settings_.interval;
        hurry_ = false;
        begin_round();
        while (asking_ > 0) {
            timer_.expires_at(asio::steady_timer::time_point::max());
            (void)co_await timer_.async_wait(as_tuple(use_awaitable));
        }
        callbacks_.round_ended();
        while (!hurry_ && now() < next) {
            timer_.expires_after(next - now());
            (void)co_await timer_.async_wait(as_tuple(use_awaitable));
        }
    }
}

void Poller::begin_round() {
    for (auto& one : known_) {
        if (one.contact.member.reach == Reach::none) continue;
        ++asking_;
        const bool known_as_go = one.go_rounds > 0;
        if (known_as_go) --one.go_rounds;
        tasks_.spawn(core_.get_executor(), ask(one.contact, known_as_go));
    }
}

asio::awaitable<void> Poller::ask(Contact contact, bool known_as_go) {
    PollRequest asked{contact, now() + settings_.limit};
    auto heard = co_await poll_member(std::move(asked), known_as_go);
    record_result(contact, std::move(heard));
    if (--asking_ == 0) timer_.cancel();
}

void Poller::record_result(const Contact& contact, PollResult heard) {
    auto* const one = find(contact);
    if (one == nullptr) return;  // the member was removed, or its address has changed
    const auto& id = contact.member.id;
    if (!heard.status) {
        one->go_rounds = 0;
    } else if (heard.asked_anew && heard.is_go) {
        one->go_rounds = rounds_taken_for_go;
    }
    // The guessed address leads back to this member.
    if (heard.status && heard.status->id == self_ && contact.member.reach == Reach::guessed) return drop(id);
    const auto notes = heard.status ? table_.answered(now(), id, std::move(*heard.status))
                                    : table_.silent(now(), id, heard.why);
    for (const auto& note : notes) callbacks_.noted(note);
}

void Poller::drop(const ServerId& id) {
    for (auto& one : known_)
        if (one.contact.member.id == id) one.contact.member.reach = Reach::none;
    update_members();
}

asio::awaitable<Poller::PollResult> Poller::poll_member(PollRequest asked, bool known_as_go) {
    PollResult heard;
    heard.is_go = known_as_go;
    if (!known_as_go) {
        heard.asked_anew = true;
        const auto answer = co_await call(asked, "conductor_peerStatus");
        if (answer) heard.status = read_status(*answer);
        heard.is_go = !answer && does_not_know(answer.error());
        if (!answer && !heard.is_go) heard.why = answer.error().message;
    }
    if (heard.is_go) heard.status = co_await poll_op_conductor(std::move(asked));
    co_return heard;
}

// A method that returns an error leaves its fact unknown. If all three do, the server is no conductor.
asio::awaitable<std::optional<Status>> Poller::poll_op_conductor(PollRequest asked) {
    Tristate healthy{};
    Tristate paused{};
    Tristate overridden{};
    const std::vector<std::pair<std::string, Tristate*>> questions{{"conductor_sequencerHealthy", &healthy},
                                                                   {"conductor_paused", &paused},
                                                                   {"conductor_leaderOverridden", &overridden}};
    for (const auto& [method, flag] : questions) {
        const auto answer = co_await call(asked, method);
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

asio::awaitable<Result<std::string, http::RpcFailure>> Poller::call(PollRequest asked, std::string method) {
    http::RpcCall call{std::move(asked.url), std::move(method)};
    call.limit = std::max(asked.until - now(), Duration::zero());
    call.answer_limit = answer_limit;
    call.repeat = http::Repeat::once;
    call.trust = std::move(asked.trust);
    if (!asked.token.empty()) call.fields.emplace_back("Authorization", "Bearer " + asked.token);
    auto answer = co_await rpc_.call(std::move(call));
    co_return answer;
}

}  // namespace conductor::peer_status
