// Decides what callers at public addresses may do without a credential, from the modes, and from where
// the node and the members call or may call (docs/design/rpc.md#public-addresses). Core thread.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/conductor/member/member.hpp"
#include "core/config/settings.hpp"
#include "core/lib/runtime/known_names.hpp"
#include "core/lib/runtime/public_access.hpp"
#include "core/lib/runtime/task_group.hpp"

namespace conductor::daemon {

class PublicWatch {
public:
    /// The arguments outlive the watch.
    PublicWatch(boost::asio::io_context& core, const config::Settings& settings,
                const control::RaftView& cluster);
    /// `member` outlives stop(). `block_time` gives that of the chain, if it is known.
    void follow(const member::Member& member, std::function<std::optional<Duration>()> block_time);

    /// Takes the modes of the start or of a reload. The first call starts the watch.
    void apply(const config::Resolved& values);
    /// Call when the members or the leader have changed.
    void update();
    /// Must complete before destruction.
    boost::asio::awaitable<void> stop();

    [[nodiscard]] LivePublicAccess access() const { return access_; }
    /// For `rpc` and `raft`, unless the strict mode is on: why the port of a cluster's member serves
    /// public addresses, or an empty text.
    [[nodiscard]] std::map<std::string, std::string> why_open() const;

private:
    struct Port {
        bool strict{false};
        std::string opened_by;  ///< the setting that opens it to everybody
        [[nodiscard]] bool judges_addresses() const { return !strict && opened_by.empty(); }
    };
    enum class Kind : std::uint8_t { self, member, node, listed };
    struct Party {
        Kind kind;
        std::string name;
        std::string host;  ///< empty if it is unknown
    };
    /// What is known of one host name or literal address.
    struct Place {
        Addresses addresses;  ///< of the last lookup that has succeeded
        bool resolves{false};
        bool own{false};
        bool public_address{false};
        bool public_source{false};  ///< this host calls it from a public address
        Instant due{};

        void found(Addresses latest);
    };

    /// A time in which another member has been up.
    struct Uptime {
        Instant from;
        Instant until;
    };
    /// One try of this leader's sequencer: the term, and whether its block timeout has expired in that term.
    using Turn = std::pair<Term, bool>;

    [[nodiscard]] std::vector<Party> parties(const control::MembershipView& membership) const;
    [[nodiscard]] std::string doubt_about(const Party& party, const std::vector<Party>& all) const;
    [[nodiscard]] std::set<std::string> members_that_are_up() const;
    [[nodiscard]] std::string judge_members(const std::vector<Party>& all, MemberEvidence& evidence);
    void judge_sequencer(CommitEvidence& evidence);
    boost::asio::awaitable<void> watch();
    boost::asio::awaitable<void> look_up(std::string host);

    const config::Settings& settings_;
    const control::RaftView& cluster_;
    boost::asio::steady_timer timer_;
    Port rpc_;
    Port raft_;
    std::map<std::string, Place> places_;
    const member::Member* member_{nullptr};
    std::function<std::optional<Duration>()> block_time_;
    std::map<std::string, Uptime> uptimes_;
    std::optional<Turn> turn_;
    std::string node_doubt_;  ///< why the node may call from a public address
    std::string raft_open_;   ///< why a member does, or may
    Instant led_{};           ///< when this member last knew a leader
    bool started_{false};
    bool stopped_{false};
    std::shared_ptr<Live<PublicAccess>> access_{std::make_shared<Live<PublicAccess>>()};
    TaskGroup tasks_;
};

}  // namespace conductor::daemon
