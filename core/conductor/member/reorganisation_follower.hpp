// Makes the log follow a reorganisation of the chain (docs/design/control-loop.md#reorganisations). If the
// leader's node has left stored blocks and control::protocol_overrules() agrees, it commits a reset to the head
// of that node. It neither stops nor starts the node, so it also works while the member is paused. Pure; core
// thread.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/member/node_watch.hpp"

namespace conductor::member {

class ReorganisationFollower {
public:
    struct Dependencies {
        Clock& clock;
        NodeQueries& node;
        RaftPort& raft;
        PeerPort& poller;
        NodeWatch& watch;
        control::ControlObserver& observer;
        std::function<peer_status::View()> peers;
    };
    /// The references outlive this object.
    explicit ReorganisationFollower(Dependencies deps) : deps_{std::move(deps)} {}

    /// Call it after each look at the node, and after each poll of the other members.
    void consider();

private:
    struct Reset {
        control::Head from;
        control::Head to;
        bool replaced{false};
        BlockNumber common{};  ///< the highest block that is not known to differ
    };
    /// Empty unless the head must be reset now.
    [[nodiscard]] std::optional<Reset> due() const;
    void poll_again_soon();
    void fetch(const Reset& reset);
    void commit(const Reset& reset, const payload::Envelope& head);
    void announce(const Reset& reset);
    void fail(const std::string& error);

    Dependencies deps_;
    bool resetting_{false};
    bool poll_due_{false};
    control::RepeatFilter errors_;
};

}  // namespace conductor::member
