// Pause, override and expiry, with a control loop that obeys at once and a node that answers when told.
#include "core/conductor/control/orders.hpp"

#include <algorithm>
#include <catch2/catch.hpp>
#include <map>

using namespace conductor;
using namespace conductor::control;
using namespace std::chrono_literals;

namespace {

struct OrderedMember {
    explicit OrderedMember(OrderSettings given = {}) : settings{given} { take(orders.open(facts)); }

    void take(const order::Effects& effects) {
        for (const auto& effect : effects) {
            if (const auto* save = std::get_if<order::Save>(&effect)) disk.*save->file = save->record;
            if (const auto* set = std::get_if<LeaderOverride>(&effect)) reported = set->on;
            if (const auto* reply = std::get_if<Reply>(&effect))
                REQUIRE(replies.emplace(reply->request_id, reply->error).second);
            if (const auto* line = std::get_if<Line>(&effect)) events.emplace_back(line->event);
            if (const auto* transfer = std::get_if<order::Transfer>(&effect)) target = transfer->target;
            if (std::holds_alternative<order::StopNode>(effect)) ++stops;
        }
        for (const auto& effect : effects) {
            if (const auto* pause = std::get_if<order::PauseLoop>(&effect)) {
                facts.paused = true;
                take(orders.loop_paused(facts, pause->request));
            }
            if (const auto* probe = std::get_if<order::ProbeNode>(&effect))
                take(orders.node_probed(facts, probe->request, node_overridden));
            if (const auto* resume = std::get_if<order::ResumeLoop>(&effect);
                resume != nullptr && resumes_at_once) {
                facts.paused = false;
                take(orders.loop_resumed(facts, resume->request, {}));
            }
        }
    }
    void pass(std::chrono::milliseconds time) {
        facts.now += time;
        facts.wall += time;
        take(orders.tick(facts));
    }
    void restart() {
        orders = Orders{settings};
        reported = facts.paused = false;
        take(orders.restore(facts, SavedOrders{disk}));
        take(orders.open(facts));
    }
    void node_stops() { take(orders.node_stopped(facts, std::exchange(facts.sequencing, false), {})); }
    void stop_fails() { take(orders.node_stopped(facts, false, "503")); }
    std::optional<std::string> reply() const {
        const auto found = replies.find(last);
        return found == replies.end() ? std::nullopt : std::optional{found->second};
    }
    std::optional<std::string> set(const LeaderOverride& order) {
        take(orders.override_leader(facts, last = last.next(), order));
        return reply();
    }
    void pause(const PauseOrder& order = {}) { take(orders.pause(facts, last = last.next(), order)); }
    std::optional<std::string> resume(Ends ends = Ends::both) {
        take(orders.resume(facts, last = last.next(), ends));
        return reply();
    }
    std::ptrdiff_t logged(const char* event) const { return std::ranges::count(events, event); }

    OrderSettings settings;
    Orders orders{settings};
    OrderFacts facts{Instant{1h}, OrderRecord::Wall{1000h}};
    SavedOrders disk;
    bool reported{false};
    bool node_overridden{false};
    bool resumes_at_once{true};
    int stops{0};
    ServerId target;
    OperatorRequestId last;
    std::map<OperatorRequestId, std::string> replies;
    std::vector<std::string> events;
};

const std::optional<std::string> order_accepted{""};

bool order_refused(const std::optional<std::string>& reply) {
    return reply && !reply->empty();
}

}  // namespace

TEST_CASE("a member acts again when neither its hold nor its own pause is left", "[orders]") {
    OrderedMember member;
    const PauseOrder hold{
        .described = true, .reason = "kernel", .lasts = PauseLasts::until_resume, .hold = true};
    const PauseOrder own{.described = true, .reason = "key change", .drain = GENERATE(false, true)};
    const bool holds_first = GENERATE(false, true);
    member.pause(holds_first ? hold : own);
    member.pause(holds_first ? own : hold);
    member.pause(hold);
    if (GENERATE(false, true)) member.restart();

    SECTION("the end of the hold leaves the pause as it was") {
        for (int run = 0; run < 2; ++run) CHECK(member.resume(Ends::hold) == order_accepted);
        REQUIRE(member.facts.paused);
        CHECK(member.disk.paused->reason == own.reason);
        CHECK(member.disk.paused->drained == own.drain);
        member.resume(Ends::own_pause);
    }
    SECTION("the end of the pause leaves the hold") {
        CHECK(member.resume(Ends::own_pause) == order_accepted);
        REQUIRE(member.facts.paused);
        CHECK(member.disk.paused->drained);
        member.resume(Ends::hold);
    }
    SECTION("a plain resume ends both") {
        member.resume();
    }
    CHECK_FALSE(member.facts.paused);
    CHECK_FALSE(member.disk.paused.has_value());
}

TEST_CASE("the option paused counts as a pause only before a hold", "[orders]") {
    OrderedMember member;
    const bool paused_before = member.facts.paused = GENERATE(false, true);
    for (int run = 0; run < 2; ++run) member.pause({.lasts = PauseLasts::until_resume, .hold = true});
    member.resume(Ends::hold);
    CHECK(member.facts.paused == paused_before);
}

TEST_CASE("an override outlasts the sequencer, whatever the role, the pause and the restarts", "[orders]") {
    OrderedMember member;
    member.facts.leads = GENERATE(false, true);
    const bool expires = GENERATE(false, true);
    const bool restarts = GENERATE(false, true);
    if (GENERATE(false, true)) member.pause();
    REQUIRE(member.set({true, 10s}) == order_accepted);
    member.facts.sequencing = true;
    member.pass(9999ms);
    CHECK(member.stops == 0);
    if (expires) member.pass(1ms);
    if (!expires) CHECK_FALSE(member.set({false}).has_value());
    CHECK(member.stops == 1);
    CHECK(member.facts.paused);

    member.stop_fails();
    if (!expires) CHECK(order_refused(member.reply()));
    if (restarts) member.restart();
    member.pass(500ms);
    CHECK(member.stops == 2);
    CHECK((member.reported && member.orders.ending() && member.facts.paused));
    CHECK(order_refused(member.resume()));
    CHECK(order_refused(member.set({.on = true, .from_node = true})));

    member.node_stops();
    CHECK_FALSE((member.reported || member.disk.overridden));
    member.restart();
    CHECK((member.facts.paused && member.orders.state().ended));
}

TEST_CASE("a repeated call keeps the expiry, and one with a duration changes it", "[orders]") {
    OrderedMember member;
    (void)member.set({true, 10s});
    member.pass(6s);
    const auto again = GENERATE(LeaderOverride{true}, LeaderOverride{.on = true, .from_node = true},
                                LeaderOverride{true, 10s});
    CHECK(member.set(again) == order_accepted);
    if (GENERATE(false, true)) member.restart();
    member.pass(4s);
    CHECK(member.orders.ending() == !again.lasts);
    member.pass(6s);
    CHECK(member.orders.ending());
}

TEST_CASE("a caller that may only repeat an override begins none, also while one ends", "[orders]") {
    OrderedMember member;
    const LeaderOverride repeat{.on = true, .only_repeats = true};
    CHECK(member.set(repeat) != order_accepted);
    CHECK_FALSE(member.reported);
    (void)member.set({true});
    CHECK(member.set(repeat) == order_accepted);
    (void)member.set({false});
    CHECK(member.set(repeat) != order_accepted);
    member.node_stops();
    CHECK_FALSE(member.reported);
}

TEST_CASE("a stop that began before a renewal does not end the renewed override", "[orders]") {
    OrderedMember member;
    (void)member.set({true, 1s});
    member.pass(1s);
    CHECK(member.set({true, 1s}) == order_accepted);
    member.pass(1s);
    member.node_stops();
    CHECK(member.reported);
    CHECK(member.stops == 2);
    member.node_stops();
    CHECK_FALSE(member.reported);
}

TEST_CASE("neither a clock that was set back nor a far expiry disturbs an override", "[orders]") {
    OrderedMember member;
    const auto later = member.facts.wall + 24h;
    const bool far = GENERATE(false, true);
    member.disk.overridden = OrderRecord{later, far ? OrderRecord::Wall::max() : later + 1s};
    member.restart();
    member.pass(1s);
    CHECK(member.reported);
    CHECK(member.orders.ending() == !far);
}

TEST_CASE("an override is logged every minute until it has ended", "[orders]") {
    OrderedMember member;
    (void)member.set({true});
    for (int i = 0; i < 4; ++i) member.pass(30s);
    CHECK(member.logged("override_stands") == 2);
    (void)member.set({false});
    member.node_stops();
    member.pass(2min);
    CHECK(member.logged("override_stands") == 2);
}

TEST_CASE("a script that sets and clears an override on an idle member leaves it in service", "[orders]") {
    OrderedMember member;
    (void)member.set({true});
    (void)member.set({false});
    member.node_stops();
    CHECK(member.reply() == order_accepted);
    CHECK_FALSE((member.reported || member.facts.paused));
}

TEST_CASE("a request to end an override is answered although the node never responds", "[orders]") {
    OrderedMember member;
    (void)member.set({true});
    (void)member.set({false});
    member.pass(25s);
    CHECK(order_refused(member.reply()));
    CHECK(member.reported);
}

TEST_CASE("a node that was never met need not confirm, unless it has sequenced before a restart", "[orders]") {
    OrderedMember member;
    const bool sequenced = GENERATE(false, true);
    (void)member.set({true});
    member.facts.sequencing = sequenced;
    member.pass(1s);
    member.facts.sequencing = member.facts.node_met = false;
    member.restart();
    (void)member.set({false});
    member.stop_fails();
    CHECK(member.reported == sequenced);
}

TEST_CASE("a pause under an override outlasts a restart, also if the node never sequenced", "[orders]") {
    OrderedMember member;
    member.pause();
    (void)member.set({true});
    (void)member.set({false});
    member.node_stops();
    member.restart();
    CHECK(member.facts.paused);
}

TEST_CASE("an override ends without a stop on a leader that commits, and with compat=go", "[orders]") {
    const bool go = GENERATE(false, true);
    OrderedMember member{{.guards_overrides = !go}};
    member.facts.leads = member.facts.sequencing = true;
    member.facts.commits = !go;
    (void)member.set({true});
    CHECK(member.set({false}) == order_accepted);
    CHECK_FALSE((member.reported || member.facts.paused));
    CHECK(member.stops == 0);
}

TEST_CASE("a resume is refused while the node has kept its override", "[orders]") {
    OrderedMember member;
    member.facts.leads = GENERATE(false, true);
    member.pause();
    (void)member.set({true});
    member.node_overridden = true;
    (void)member.set({false});
    member.node_stops();
    member.restart();
    member.pause();
    member.facts.sequencing = GENERATE(false, true);  // the loop may not have noticed the stop yet
    CHECK(order_refused(member.resume()));
    CHECK(member.disk.ended.has_value());
    member.node_overridden = false;
    CHECK(member.resume() == order_accepted);
    CHECK_FALSE((member.disk.ended || member.disk.paused));
}

TEST_CASE("only a sole voter is resumed without asking its node, also during the start", "[orders]") {
    OrderedMember member;
    member.disk.ended = OrderRecord{.needs_probe = true};
    member.node_overridden = true;
    member.orders = Orders{member.settings};
    member.take(member.orders.restore(member.facts, SavedOrders{member.disk}));
    CHECK(order_refused(member.resume()));
    member.take(member.orders.open(member.facts));
    member.facts.leads = member.facts.sole_voter = true;
    CHECK(member.resume() == order_accepted);
}

TEST_CASE("a leader stops a node that publishes unstored blocks, if another member could start", "[orders]") {
    OrderedMember member;
    member.facts.leads = member.facts.sequencing = member.facts.publishes_unstored = true;
    member.pass(1s);
    CHECK(member.stops == 0);
    member.facts.others_may_start = true;
    member.facts.successor = ServerId{"seq-2"};
    member.pass(1s);
    CHECK((member.stops == 1 && member.reported && member.facts.paused && member.target.empty()));
    member.node_stops();
    CHECK_FALSE(member.reported);
    CHECK(member.target == ServerId{"seq-2"});
}

TEST_CASE("a plain pause is saved only with paused.persist, and keeps the record of a drain", "[orders]") {
    const bool keep = GENERATE(false, true);
    OrderedMember member{{.keep_pause = keep}};
    member.pause({"a:1"});
    member.pass(1s);
    member.pause({"b:2", true, "new disk", true});
    const OrderRecord drain{member.facts.wall, std::nullopt, "b:2", "new disk", true};
    member.pass(1s);
    member.pause({"c:3"});
    member.pause({"c:3", true, "new disk", true});
    CHECK(member.orders.state().paused == drain);
    member.restart();
    CHECK(member.facts.paused == keep);
    CHECK((member.orders.state().paused == drain) == keep);
}

TEST_CASE("a founder's pause survives restarts until the first block, unless a person repeats it", "[orders]") {
    const bool by_person = GENERATE(false, true);
    OrderedMember member;
    member.pause({.reason = "founded", .lasts = PauseLasts::until_first_block});
    if (by_person) member.pause({.by = "a:1", .lasts = PauseLasts::until_resume});
    member.pause({"b:2"});
    member.restart();
    REQUIRE(member.facts.paused);
    member.take(member.orders.block_stored(member.facts));
    CHECK(member.facts.paused);
    member.restart();
    CHECK(member.facts.paused == by_person);
}

TEST_CASE("a pause stays saved if the resume fails or another pause overtakes it", "[orders]") {
    OrderedMember member{{.keep_pause = true}};
    member.pause();
    member.resumes_at_once = false;
    (void)member.resume();
    const auto resume = member.last;
    const bool fails = GENERATE(false, true);
    if (!fails) member.pause();
    member.take(member.orders.loop_resumed(member.facts, resume, fails ? "no answer" : ""));
    CHECK(member.disk.paused.has_value());
}

TEST_CASE("the files of the directory's previous owner count, unless this process got an order", "[orders]") {
    OrderedMember member;
    const SavedOrders overridden{OrderRecord{member.facts.wall}};
    member.take(member.orders.restore(member.facts, overridden));
    CHECK(member.reported);
    member.take(member.orders.restore(member.facts, {}));
    CHECK_FALSE(member.reported);
    (void)member.set({false});
    member.take(member.orders.restore(member.facts, overridden));
    CHECK_FALSE(member.reported);
}
