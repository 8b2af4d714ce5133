#include "core/conductor/peer_status/table.hpp"

#include <algorithm>
#include <catch2/catch.hpp>

#include "core/conductor/peer_status/ranking.hpp"
#include "core/conductor/peer_status/status_json.hpp"

using namespace conductor;
using namespace conductor::peer_status;
using namespace std::chrono_literals;

namespace {

const ServerId a{"seq-0"};
const ServerId b{"seq-1"};
const ServerId c{"seq-2"};
const Instant start{1h};

Table table_of(std::vector<Member> members) {
    Table table{{.self = a, .poll_interval = 1s, .lease_timeout = 500ms}};
    table.set_members(members);
    return table;
}
Table three() {
    return table_of({{a}, {b}, {c}});
}

Status well(const ServerId& id) {
    Status status;
    status.id = id;
    status.protocol = Protocol::conductord;
    status.lease_timeout = 500ms;
    status.health = Health::healthy;
    status.paused = status.overridden = status.active = Tristate::no;
    status.ready = Tristate::yes;
    status.head = Head{BlockNumber{7}, {}};
    return status;
}
bool has(const std::vector<Note>& notes, NoteKind kind, const ServerId& id) {
    return std::any_of(notes.begin(), notes.end(),
                       [&](const Note& note) { return note.kind == kind && note.id == id; });
}

}  // namespace

TEST_CASE("a member that was never asked is unknown, and the first poll has not ended", "[peers]") {
    const auto view = three().view(start);
    REQUIRE(view.rows.size() == 2);
    CHECK_FALSE(view.rows[0].known);
    CHECK(view.rows[0].status == Status{});
    CHECK_FALSE(view.first_poll_ended());
    CHECK_FALSE(view.all_voters_known());
}

TEST_CASE("a silent member has a certificate gate if its last report had one", "[peers]") {
    auto table = three();
    auto status = well(b);
    status.certificates_passed = GENERATE(Duration{1s}, long_ago, Duration{std::chrono::days{365}});
    (void)table.answered(start, b, read_status(status_json(status)).value());
    (void)table.answered(start, c, well(c));
    CHECK(table.view(start + 1min).find(b)->has_certificate_gate);
    CHECK_FALSE(table.view(start + 1min).find(c)->has_certificate_gate);
}

TEST_CASE("the own id is not part of the table", "[peers]") {
    CHECK(three().view(start).find(a) == nullptr);
    CHECK(three().view(start).find(b) != nullptr);
}

TEST_CASE("an answer counts for two periods and not a moment longer", "[peers]") {
    auto table = three();
    CHECK(table.answered(start, b, well(b)).empty());
    CHECK(table.view(start + 2s).find(b)->known);
    const auto late = table.view(start + 2s + 1ns);
    CHECK_FALSE(late.find(b)->known);
    CHECK(late.find(b)->status.paused == Tristate::unknown);
    CHECK(late.find(b)->age == Duration{2s + 1ns});
}

TEST_CASE("a lost poll changes nothing before the last answer is too old", "[peers]") {
    auto table = three();
    (void)table.answered(start, b, well(b));
    CHECK(table.silent(start + 1s, b).empty());
    CHECK(table.view(start + 1s).find(b)->known);
}

TEST_CASE("a voter's silence and its return are each noted once", "[peers]") {
    auto table = three();
    (void)table.answered(start, b, well(b));
    CHECK(has(table.silent(start + 3s, b), NoteKind::silent, b));
    CHECK(table.silent(start + 4s, b).empty());
    CHECK(has(table.answered(start + 5s, b, well(b)), NoteKind::back, b));
    CHECK(table.answered(start + 6s, b, well(b)).empty());
}

TEST_CASE("a voter that never answered is warned of after its first poll", "[peers]") {
    auto table = three();
    CHECK(has(table.silent(start, b), NoteKind::silent, b));
    CHECK(table.silent(start + 1s, b).empty());
}

TEST_CASE("a silent non-voter is not worth a warning", "[peers]") {
    auto table = table_of({{a}, {b}, {c, false, Reach::guessed}});
    CHECK(table.silent(start, c).empty());
}

TEST_CASE("the first poll has ended when each member that can be asked was asked, answered or not", "[peers]") {
    auto table = three();
    (void)table.answered(start, b, well(b));
    CHECK_FALSE(table.view(start).first_poll_ended());
    (void)table.silent(start, c);
    CHECK(table.view(start).first_poll_ended());
    CHECK_FALSE(table.view(start).all_voters_known());
}

TEST_CASE("a sole voter knows all other voters", "[peers]") {
    CHECK(table_of({{a}}).view(start).all_voters_known());
    CHECK(table_of({{a}}).view(start).first_poll_ended());
}

TEST_CASE("a response under another id makes the member unknown, with one warning", "[peers][S-63]") {
    auto table = three();
    (void)table.answered(start, b, well(b));
    const auto notes = table.answered(start + 1s, b, well(c));
    CHECK(has(notes, NoteKind::another_id, b));
    CHECK_FALSE(table.view(start + 1s).find(b)->known);
    CHECK_FALSE(has(table.answered(start + 2s, b, well(c)), NoteKind::another_id, b));
}

TEST_CASE("the response of an op-conductor counts although it has no id", "[peers]") {
    auto table = three();
    Status go;
    go.protocol = Protocol::go;
    go.health = Health::healthy;
    go.paused = go.overridden = Tristate::no;
    (void)table.answered(start, b, go);
    const auto view = table.view(start);
    const auto& row = *view.find(b);
    CHECK(row.known);
    CHECK(row.status.active == Tristate::unknown);
    CHECK_FALSE(row.status.head.has_value());
    CHECK(candidates(view).front().bar == Bar::none);
    CHECK_FALSE(candidates(view).front().eligible());  // it cannot report readiness
}

TEST_CASE("a different lease timeout causes one warning for each value", "[peers]") {
    auto table = three();
    auto status = well(b);
    status.lease_timeout = 200ms;
    CHECK(has(table.answered(start, b, status), NoteKind::lease_differs, b));
    CHECK(table.answered(start + 1s, b, status).empty());
    status.lease_timeout = 300ms;
    CHECK(has(table.answered(start + 2s, b, status), NoteKind::lease_differs, b));
}

TEST_CASE("a change of membership keeps the status of the remaining members", "[peers]") {
    auto table = three();
    (void)table.answered(start, b, well(b));
    (void)table.answered(start, c, well(c));
    table.set_members({{a}, {b}});
    CHECK(table.view(start).rows.size() == 1);
    CHECK(table.view(start).find(b)->known);
    CHECK(table.answered(start, c, well(c)).empty());  // a poll that ends after the removal
    table.set_members({{a}, {b}, {c}});
    CHECK_FALSE(table.view(start).find(c)->known);
    table.set_members({{a}, {b, true, Reach::guessed}});
    CHECK_FALSE(table.view(start).find(b)->known);  // asked elsewhere from now on
}

TEST_CASE("candidates() says who may lead, why not, and in which order", "[peers]") {
    auto table = three();
    (void)table.answered(start, b, well(b));
    (void)table.answered(start, c, well(c));
    auto view = table.view(start);
    REQUIRE(candidates(view).front().id() == b);
    const auto [spoil, bar, eligible] = GENERATE(Catch::Generators::table<void (*)(PeerEntry&), Bar, bool>({
        {[](PeerEntry& row) { row.status.health = Health::stalled; }, Bar::none, true},
        {[](PeerEntry& row) { row.status.health = Health::degraded; }, Bar::none, true},
        {[](PeerEntry& row) { row.status.health = Health::unhealthy; }, Bar::none, false},
        {[](PeerEntry& row) { row.status.health = Health::unknown; }, Bar::none, false},
        {[](PeerEntry& row) { row.status.relapse_wait = 1s; }, Bar::none, true},
        {[](PeerEntry& row) { row.log_lags = true; }, Bar::none, true},
        {[](PeerEntry& row) { row.status.paused = Tristate::yes; }, Bar::paused, false},
        {[](PeerEntry& row) { row.status.overridden = Tristate::yes; }, Bar::overridden, false},
        {[](PeerEntry& row) { row.status.ready = Tristate::no; }, Bar::unready, false},
        {[](PeerEntry& row) { row.member.voter = false; }, Bar::nonvoter, false},
        {[](PeerEntry& row) { row.witness = true; }, Bar::witness, false},
        {[](PeerEntry& row) { row.in_raft = Tristate::no; }, Bar::out_of_reach, true},
    }));
    view.rows.front().status.priority = 9;
    spoil(view.rows.front());
    const auto last = candidates(view).back();
    CHECK(last.id() == b);
    CHECK(last.bar == bar);
    CHECK(last.eligible() == eligible);
}

TEST_CASE("health values have the names of conductor_peerStatus", "[peers]") {
    for (const auto health : {Health::healthy, Health::degraded, Health::stalled, Health::unhealthy})
        CHECK(health_of(to_text(health)) == health);
    CHECK(health_of("fine") == Health::unknown);
    CHECK(to_text(Health::unknown).empty());
}

namespace {

Status overridden_since(const ServerId& id, std::uint64_t since_ms) {
    auto status = well(id);
    status.overridden = Tristate::yes;
    status.override_since_ms = since_ms;
    return status;
}
Status telling(const ServerId& id, const Table& table) {
    auto status = well(id);
    status.seen_overrides = table.seen_overrides();
    return status;
}
bool holds(const Table& table, Instant at, const ServerId& id) {
    return table.view(at).find(id)->status.overridden == Tristate::yes;
}

}  // namespace

TEST_CASE("an override that was seen holds until it is denied or waived, or its member is removed", "[peers]") {
    auto table = three();
    (void)table.answered(start, c, overridden_since(c, 100));
    auto stored = table.view(start);
    stored.expire(start + 1h);
    CHECK(stored.find(c)->status.overridden == Tristate::yes);
    table.waive_overrides(start + 1s);  // it still responds
    (void)table.answered(start + 1h, c, well(b));
    REQUIRE(holds(table, start + 1h, c));

    auto restarted = three();
    restarted.restore(table.seen_overrides());
    REQUIRE(holds(restarted, start, c));
    SECTION("denied") {
        (void)restarted.answered(start, c, well(c));
    }
    SECTION("waived") {
        restarted.waive_overrides(start);
    }
    SECTION("removed") {
        restarted.set_members({{a}, {b}});
        restarted.set_members({{a}, {b}, {c}});
    }
    CHECK_FALSE(holds(restarted, start, c));
}

TEST_CASE("members tell each other of an override and of its waiver, which covers no later one", "[peers]") {
    auto own = three();
    Table second{{.self = b}};
    second.set_members({{a}, {b}, {c}});
    (void)second.answered(start, c, overridden_since(c, 100));
    (void)own.answered(start, b, telling(b, second));
    REQUIRE(holds(own, start, c));

    own.waive_overrides(start + 1min);
    (void)own.answered(start + 1min, b, telling(b, second));
    (void)second.answered(start + 1min, a, telling(a, own));
    CHECK_FALSE((holds(own, start + 1min, c) || holds(second, start + 1min, c)));

    // The same override is seen again, or a new one.
    (void)second.answered(start + 2min, c, overridden_since(c, GENERATE(100U, 200U)));
    (void)second.answered(start + 3min, a, telling(a, own));
    (void)own.answered(start + 3min, b, telling(b, second));
    CHECK((holds(own, start + 3min, c) && holds(second, start + 3min, c)));
}

TEST_CASE("a late denial does not end a hold of which another member has told meanwhile", "[peers]") {
    auto own = three();
    Table second{{.self = b}};
    second.set_members({{a}, {b}, {c}});
    (void)second.answered(start + 1s, c, overridden_since(c, 100));
    (void)own.answered(start + 1s, b, telling(b, second));
    (void)own.answered(start, c, well(c));
    CHECK(holds(own, start + 1500ms, c));
    (void)own.answered(start + 2s, c, well(c));
    CHECK_FALSE(holds(own, start + 2s, c));
}

TEST_CASE("an older report does not bring back an override whose end another member has told", "[peers]") {
    auto own = three();
    Table second{{.self = b}};
    second.set_members({{a}, {b}, {c}});
    for (auto* table : {&own, &second}) (void)table->answered(start, c, overridden_since(c, 100));
    (void)second.answered(start + 1s, c, well(c));
    (void)own.answered(start + 1s, b, telling(b, second));
    if (GENERATE(false, true)) (void)own.answered(start + 500ms, c, overridden_since(c, 100));
    (void)second.answered(start + 2s, a, telling(a, own));
    CHECK_FALSE(holds(own, start + 1min, c));
    CHECK_FALSE(holds(second, start + 1min, c));
}

TEST_CASE("a waiver on another member does not end an override that this member still sees", "[peers]") {
    auto own = three();
    Table second{{.self = b}};
    second.set_members({{a}, {b}, {c}});
    for (auto* table : {&own, &second}) (void)table->answered(start, c, overridden_since(c, 100));
    second.waive_overrides(start + 1min);
    (void)own.answered(start + 1min, c, overridden_since(c, 100));
    (void)own.answered(start + 1min, b, telling(b, second));
    CHECK(holds(own, start + 61s, c));
    (void)own.answered(start + 61s, c, overridden_since(c, 100));
    (void)own.answered(start + 61s, b, telling(b, second));
    CHECK(holds(own, start + 1h, c));
}

TEST_CASE("the head of unstored blocks is saved and passed on, until the log has it or a waiver", "[peers]") {
    Table second{{.self = b}};
    second.set_members({{a}, {b}, {c}});
    auto own = three();
    auto ended = well(c);
    ended.unstored = ended.forked = Tristate::yes;
    for (const auto number : {8U, 9U}) {
        ended.head = Head{BlockNumber{number}, {}};
        (void)second.answered(start, c, ended);
        (void)own.answered(start, b, telling(b, second));
    }
    auto restarted = three();
    restarted.restore(read_seen_overrides(seen_overrides_json(own.seen_overrides())));
    const auto kept = restarted.view(start).find(c)->status;
    REQUIRE(kept.head == ended.head);
    CHECK((kept.forked == Tristate::yes && kept.unstored == Tristate::yes));

    ended.unstored = Tristate::no;
    if (GENERATE(false, true)) {
        restarted.waive_overrides(start);
    } else {
        (void)restarted.answered(start, c, ended);
    }
    (void)restarted.answered(start + 1h, b, telling(b, second));
    (void)second.answered(start + 1h, a, telling(a, restarted));
    CHECK_FALSE(
        (restarted.view(start + 1h).find(c)->status.head || second.view(start + 1h).find(c)->status.head));
    CHECK_FALSE(holds(restarted, start + 1h, c));
}

TEST_CASE("the keys of the ranking are written, and read back", "[peers]") {
    auto status = well(b);
    status.continuation = GENERATE(Continuation::cannot, Continuation::behind, Continuation::ready);
    status.priority = 3;
    status.gave_up = true;
    status.gave_up_in = Term{7};
    status.gossip_lost_in = Term{5};
    status.gossip_missing = 1500ms;
    status.successors = {a, c};
    status.turns = {{a, Term{4}}, {ServerId{"seq \"3\""}, Term{6}}};
    status.turns_after = 12;
    status.passed_on_in = Term{8};
    const auto text = status_json(status);
    CHECK(read_status(text) == status);
    for (const auto* key :
         {"continues", "priority", "gaveUpTerm", "gossipLostTerm", "gossipMissingMs", "successors", "turns"}) {
        CHECK_THAT(text, Catch::Contains(key));
        CHECK_THAT(status_json(well(b)), !Catch::Contains(key));
    }
    status.continuation = Continuation::cannot;
    CHECK(read_status(status_json(status)) == status);
    CHECK(continuation_of("a later word") == Continuation::unknown);
}

TEST_CASE("a later criterion of the ranking only breaks ties", "[peers]") {
    const auto rank = [](Continuation continuation, Health health, bool gave_up, std::uint64_t priority) {
        auto status = well(b);
        status.continuation = continuation;
        status.health = health;
        status.gave_up = gave_up;
        status.priority = priority;
        return rank_of(status);
    };
    using enum Continuation;
    CHECK(rank(behind, Health::unhealthy, true, 0) > rank(cannot, Health::healthy, false, 9));
    CHECK(rank(ready, Health::unhealthy, true, 0) > rank(behind, Health::healthy, false, 9));
    CHECK(rank(ready, Health::stalled, true, 0) > rank(ready, Health::unhealthy, false, 9));
    CHECK(rank(ready, Health::degraded, false, 0) > rank(ready, Health::healthy, true, 9));
    CHECK(rank(ready, Health::healthy, false, 0) > rank(ready, Health::degraded, false, 9));
    CHECK(rank(ready, Health::healthy, false, 1) > rank(ready, Health::healthy, false, 0));
}

TEST_CASE("a member that does not tell whether it can continue is ranked by its health", "[peers]") {
    auto status = well(b);
    CHECK(rank_of(status).continuation == Continuation::ready);
    status.health = Health::unhealthy;
    CHECK(rank_of(status).continuation == Continuation::behind);
    status.head.reset();
    CHECK(rank_of(status).continuation == Continuation::cannot);
    status.protocol = Protocol::go;
    CHECK(rank_of(status).continuation == Continuation::unknown);
    CHECK(rank_of(Status{}).continuation == Continuation::unknown);
}
