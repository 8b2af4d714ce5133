// The reports of three members, and the faults that the tests of the diagnosis give them.
#pragma once

#include "core/tools/cluster_view/diagnosis.hpp"

namespace conductor::cluster_view {

/// A sound cluster, in which `a` leads.
struct Trio {
    Trio() {
        for (const std::string id : {"a", "b", "c"}) {
            const Report report{.id = id,
                                .leader = id == "a",
                                .leader_id = "a",
                                .term = 2,
                                .address = id + ":1",
                                .health = Health::healthy,
                                .sequencing = id == "a",
                                .head = Block{100, "0x01"},
                                .stored_head = Block{100, "0x01"}};
            cluster.members.push_back({id, "http://" + id, id + ":1", true, true, true, report});
        }
    }
    Member& member(char id) { return cluster.members.at(static_cast<std::size_t>(id - 'a')); }
    Report& operator[](char id) { return member(id).report.value(); }

    Trio& idle() {
        (*this)['a'].sequencing = false;
        return *this;
    }
    Trio& stalled() {
        (*this)['a'].stored_head_age_ms = 60'000;
        return *this;
    }
    Trio& leaderless() {
        idle()['a'].leader = false;
        for (const char id : {'a', 'b', 'c'}) (*this)[id].leader_id.clear();
        return *this;
    }
    Trio& sole_voter() {
        cluster.members.resize(1);
        return *this;
    }
    Trio& silent(std::string_view ids, NoReport cause = NoReport::other) {
        for (const char id : ids) {
            member(id).report.reset();
            member(id).cause = cause;
        }
        return *this;
    }
    Trio& paused(std::string_view ids) {
        for (const char id : ids) (*this)[id].paused = true;
        return *this;
    }
    Trio& fails(char id, const std::string& cause, const std::string& words = "no") {
        (*this)[id].health = Health::unhealthy;
        (*this)[id].health_reason = words;
        (*this)[id].checks.push_back({.name = "gate", .verdict = Verdict::unhealthy, .cause = cause});
        return *this;
    }
    Trio& fed_from_outside() {
        idle()['b'].head = Block{103, "0x03"};
        (*this)['b'].head_age_ms = 0;
        return *this;
    }
    Trio& forked() {
        for (const char id : {'a', 'b', 'c'}) {
            (*this)[id].head = Block{100, "0x02"};
            (*this)[id].fork.branch = Branch::forked;
        }
        return *this;
    }
    Trio& expired(const char* mode) {
        (*this)['b'].tls.left_ms = -1;
        (*this)['b'].tls.mode = ReportedTlsMode{mode};
        return *this;
    }
    /// The nodes of these members have had only the blocks of their Raft logs for so long.
    Trio& without_gossip(std::string_view ids, std::int64_t ms) {
        (*this)['a'].stored_head_age_ms = 0;
        (*this)['a'].counts_peers = true;
        for (const char id : ids) (*this)[id].gossip_missing_ms = ms;
        return *this;
    }
    /// Only the nodes of these members have a fork, which comes in so many seconds.
    Trio& knows_fork(std::string_view ids, std::int64_t in_s) {
        for (const char id : {'a', 'b', 'c'}) {
            (*this)[id].unix_ms = now_ms;
            (*this)[id].chain["forks.canyon"] = "0";
        }
        for (const char id : ids) (*this)[id].chain["forks.karst"] = std::to_string(now_ms / 1000 + in_s);
        return *this;
    }
    /// The members have won so many elections in turn, the last one `ago_s` ago, and each has produced.
    Trio& elections(int count, std::int64_t apart_s, std::int64_t ago_s, bool planned = false) {
        for (int i = 0; i < count; ++i) {
            auto& report = (*this)[static_cast<char>('a' + i % 3)];
            const auto at = now_ms - 1000 * (ago_s + i * apart_s);
            report.unix_ms = now_ms;
            report.events.push_back({.unix_ms = at,
                                     .term = static_cast<std::uint64_t>(100 - i),
                                     .kind = EventKind::elected,
                                     .planned = planned,
                                     .first_block_ms = at});
        }
        return *this;
    }

    static constexpr std::int64_t now_ms = 1'800'000'000'000;
    Cluster cluster;
};

}  // namespace conductor::cluster_view
