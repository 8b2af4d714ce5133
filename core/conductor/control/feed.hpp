// Keeps a standby's node at the replicated head (docs/design/control-loop.md#keeping-a-standby-ready). If
// gossip does not deliver a block, it is posted from the log. This class decides when, and knows how far the
// node lags. Pure: the policy makes the calls and passes their results in.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <utility>

#include "core/conductor/control/action.hpp"
#include "core/conductor/control/describe.hpp"

namespace conductor::control {

/// The result of a question for the block on which the node would build.
struct NodeSeen {
    std::optional<BlockNumber> head;  ///< empty if the node does not tell
    Duration took{};                  ///< the answer may be so old
    bool silent{false};               ///< it may still answer
};

class Feed {
public:
    /// Gossip gets `grace` to deliver a block.
    explicit Feed(Duration grace) : grace_{grace} {}
    /// Lost gossip must show within `control.block-timeout`, if that is set.
    [[nodiscard]] static Duration grace_for(Duration block_timeout);

    void block_stored(Instant now, BlockNumber number);
    void node_seen(Instant now, const NodeSeen& seen);
    /// The node has accepted the last post, and gets time to import it.
    void post_accepted(Instant now, std::size_t bytes);
    void post_failed(Instant now);
    /// The node did not take the child of its head, from this class or from a leader's start.
    void refused(Instant now);

    /// The next call, if one is due. `published`: a node is known to have the replicated head.
    [[nodiscard]] std::optional<Task> next(Instant now, bool published);
    /// The warning for a post; empty if there has just been one.
    [[nodiscard]] std::optional<Line> line_for(Instant now, const PostPayload& post);
    /// When next() should be called, apart from events.
    [[nodiscard]] std::optional<Instant> deadline() const {
        return posted_.empty() ? std::nullopt : std::optional{wait_until_};
    }
    /// No call follows the last one.
    void abandon() {
        posted_.clear();
        window_ = 1;
    }

    [[nodiscard]] const std::optional<BlockNumber>& node_head() const { return node_; }
    /// When the question for node_head() was asked.
    [[nodiscard]] Instant seen_at() const { return seen_at_; }
    [[nodiscard]] peer_status::Continuation continuation(Instant now, bool published) const;
    /// The node has fallen or was away, and has stood below the replicated head since. One that only imports
    /// slowly has not.
    [[nodiscard]] bool node_has_lost_blocks() const;
    /// As in peer_status::Status.
    [[nodiscard]] std::optional<Duration> gossip_missing(Instant now) const;
    /// Equal texts mean equal behaviour. Only the model checker defines this.
    [[nodiscard]] std::string fingerprint(Instant now) const;

private:
    struct Posted {
        BlockNumber number;
        Instant until;
        Duration idle_before;
        bool ahead;  ///< its parent had not been seen as the head
        std::size_t bytes{0};
    };
    void imported(Instant now, BlockNumber head);
    [[nodiscard]] bool has_room() const;
    /// The highest block that the node should have had at the last look, if it gets `delay` for each.
    [[nodiscard]] BlockNumber due(Duration delay, bool published) const;

    Duration grace_;
    BlockNumber stored_;
    std::deque<std::pair<BlockNumber, Instant>> recent_;  ///< when the newest blocks were stored
    std::optional<BlockNumber> node_;
    BlockNumber last_seen_;  ///< the same, but it outlasts a silence
    bool silent_{true};      ///< as in the last NodeSeen
    Instant seen_at_{};      ///< when the node was asked
    Instant answered_at_{};
    Instant moved_at_{};         ///< last, by a block that was not posted
    bool fell_{false};           ///< the head has fallen, and no block was stored since
    bool was_away_{false};       ///< since it last had the replicated head, or a block was stored
    std::deque<Posted> posted_;  ///< the blocks in flight: posted, and not yet seen in the node
    std::size_t window_{1};      ///< so many may be in flight
    Instant single_until_{};     ///< the window does not grow until then
    Instant wait_until_{};
    Instant refuses_until_{};
    std::optional<Instant> missing_since_;
    Instant fed_at_{};    ///< when the node last took a posted block
    Duration starved_{};  ///< since `missing_since_`: for how long the node had nothing to import
    RepeatFilter lines_;
};

}  // namespace conductor::control
