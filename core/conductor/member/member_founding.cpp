// A member founds a cluster, and notices if an earlier one still lists it
// (docs/design/identity.md#a-bootstrap-member-that-lost-its-data).
#include "core/conductor/member/member.hpp"
#include "core/conductor/member/saved_state.hpp"
#include "core/raft/consensus/describe.hpp"

namespace conductor::member {

namespace {

constexpr Duration caller_query_pause = std::chrono::milliseconds{500};
constexpr Duration genesis_wait = std::chrono::seconds{10};
constexpr std::size_t longest_caller_name = 256;

}  // namespace

void Member::bootstrap(const control::OperatorDone& done) {
    rejoin_.allow_bootstrap(
        [this, done](const std::string& refusal) { refusal.empty() ? create_cluster(done) : done(refusal); });
}

// The pause comes first, so that the new member does not stop a running sequencer before its election. It also
// reaches the disk first: this member may have lost its data beside a cluster that runs on, and after a restart
// without the pause it would start a second sequencer. op-conductor starts none on an empty log.
void Member::pause_founder(std::function<void()> saved) {
    using enum control::PauseLasts;
    const auto lasts = settings_.membership.compat_go ? until_restart : until_first_block;
    orders_.pause_for({.reason = report::founding_pause, .lasts = lasts},
                      [saved = std::move(saved)](const std::string&) { saved(); });
}

void Member::create_cluster(const control::OperatorDone& done) {
    using control::Level;
    const auto address = readiness_.advertised();
    write_log({Level::info, "Bootstrapping raft consensus cluster with self", "", {{"addr", address}}});
    ports_.raft.bootstrap(address, [this, done](std::optional<consensus::RejectReason> refusal) {
        const auto error = refusal ? consensus::client_text(*refusal, {}) : std::string{};
        if (!refusal) {
            loop_.founded();
            write_log({Level::warn, "Raft cluster bootstrapped, pausing conductor.", "", {}});
        } else if (refusal == consensus::RejectReason::already_bootstrapped) {
            write_log({Level::warn, "Raft cluster already exists, skipping bootstrap", "", {}});
        } else {
            write_log({Level::error, "bootstrap refused", "", {{"err", error}}});
        }
        done(error);
    });
}

void Member::leader_called(const consensus::Sender& leader) {
    if (leader.id == self_) return;
    if (leader.cluster == identity().cluster && !identity().cluster.empty()) {
        // Posted, because the caller is about to step Raft.
        return after({}, [this, leader] {
            if (sole_voter_.may_be_a_copy()) give_way_to(leader);
        });
    }
    if (!sole_voter_.may_be_displaced() || std::exchange(asks_caller_, true)) return;
    const auto answered = [this, leader](const std::optional<peer_status::Status>& caller) {
        after(caller_query_pause, [this] { asks_caller_ = false; });
        // After a start, another chain's leader often calls before the node has told its first block. That
        // leader calls again. The wait is bounded, because the node may never tell.
        if (caller && caller->genesis && !watch_.genesis() && loop_.policy().added_rules().judges_ancestry &&
            node().watched(now()) < genesis_wait)
            return;
        const bool unattended = settings_.membership.bootstrap && loop_.paused();
        if (sole_voter_.may_be_displaced() && displaces(caller, watch_.genesis(), unattended))
            give_way_to(leader);
    };
    after({}, [this, leader, answered] { ports_.peers.ask_stranger(leader, answered); });
}

void Member::give_way_to(const consensus::Sender& leader) {
    const auto name = (leader.id.text() + " at " + leader.address).substr(0, longest_caller_name);
    // After a restart that leader may be out of reach.
    ports_.saved.store(saved_name::displaced, name);
    sole_voter_.displace(name);
    readiness_.object(sole_voter_.objection());
}

}  // namespace conductor::member
