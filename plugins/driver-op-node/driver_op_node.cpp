// The driver for op-node and compatible nodes. It passes the hash of the block to build on to
// admin_startSequencer. If the node rejects the parameter, the driver compares the head itself and starts
// without it. It resets an op-node that can neither build nor take a posted block.
#include <algorithm>
#include <utility>

#include "plugins/driver-op-node/admin_driver.hpp"
#include "plugins/driver-op-node/partial_call.hpp"
#include "plugins/driver-op-node/reset_watch.hpp"

using conductor::Failure;
using conductor::Hash;
using conductor::Outcome;

class OpNode final : public admin::Driver {
public:
    static constexpr conductor::About about{"io.conductord.op-node", "op-node driver", CONDUCTOR_VERSION,
                                            "Controls a sequencer of op-node and an execution engine"};
    static constexpr auto options = conductor::together(
        admin::options, std::array{conductor::live(conductor::option_choice(
                            "start_mode", "auto", "hash-param|parameterless|auto",
                            "how the node takes the block to build on; auto tries with the hash first"))});

    explicit OpNode(conductor::Host host) : Driver{host} {
        const auto mode = host.string("start_mode");
        with_hash_ = mode != "parameterless";
        may_switch_ = mode == "auto";
    }

    Outcome start_sequencer(const conductor_call& call, const std::optional<Hash>& head) override {
        if (!head) throw Failure(CONDUCTOR_BAD_CONFIG, "op-node needs the hash of the block to build on");
        spare_first_reset(call);
        if (!with_hash_) return compare_and_start(call, head, false, may_switch_);

        const auto answer = ask(call, "admin_startSequencer", "[\"" + conductor::hash_to_hex(*head) + "\"]");
        // A start without a response may have succeeded.
        if (answer.status != CONDUCTOR_REMOTE_ERROR) started_on_orphan_ = evidence_.is_orphaned(*head);
        if (answer.ok()) {
            reset_orphan(call, *head);
            // The start has succeeded however this request ends, and a stop must not wait long behind it.
            if (program() != admin::Program::base)
                wake_event_loop(admin::PartialCall{host_, call, 2, std::chrono::milliseconds{100}});
            return Outcome::done;
        }
        if (answer.why().contains("sequencer already running")) return Outcome::already;
        if (may_switch_ && answer.code() == admin::invalid_params) {
            const auto outcome = compare_and_start(call, head, false, false);
            // Skip the rejected call from now on. The head is still compared at every start.
            with_hash_ = false;
            return outcome;
        }
        admin::fail(answer, "admin_startSequencer");
    }

    Outcome stop_sequencer(const conductor_call& call, Hash& head) override {
        started_on_orphan_ = false;
        const auto answer = ask(call, "admin_stopSequencer");
        if (!answer.ok()) {
            if (answer.why().contains("sequencer not running")) return Outcome::already;
            admin::fail(answer, "admin_stopSequencer");
        }
        head = reported_head(answer);  // the stop succeeded even if there is no hash
        return Outcome::done;
    }

    Outcome post_payload(const conductor_call& call, std::string_view envelope) override {
        // A slow status must not double the time of every post. It matters only if this one has been in vain.
        const auto digest = std::hash<std::string_view>{}(envelope);
        const bool repeats = std::exchange(last_posted_, digest) == digest;
        // The heads were read for the first post of a series. If the node stops importing, the series ends.
        const bool in_series = !repeats && now() < series_until_;
        series_until_ = {};
        const auto heads =
            in_series ? std::nullopt
                      : read_heads(repeats ? admin::PartialCall{host_, call, 2}
                                           : admin::PartialCall{host_, call, 2, admin::short_status_wait});
        // A killed engine loses its newest blocks. op-node keeps its head, and skips them when they are posted.
        if (heads && heads->node.number > heads->engine.number) {
            const std::string why = heads->safe > heads->engine.number
                                        ? "the execution client lacks blocks that op-node calls safe"
                                        : "the execution client has lost blocks that op-node has";
            if (resets_.may_ask(now())) prepare_engine(call, *heads);
            reset_derivation(call, why);
            throw Failure(CONDUCTOR_REMOTE_ERROR, why + ", so op-node must reset first");
        }
        // With --syncmode=execution-layer the first block would become final, and L1 could no longer overrule
        // it.
        if (resets_.node_is_headless())
            throw Failure(CONDUCTOR_REMOTE_ERROR, "op-node gets no block until it has found its head");
        const auto outcome = Driver::post_payload(call, envelope);
        if (heads) retry_queue(admin::PartialCall{host_, call, 2}, *heads);
        series_until_ = now() + series_pause;
        return outcome;
    }

    conductor_reorganisation reorganisation(const conductor_call& call,
                                            const conductor_block& newest) override {
        const auto status = status_or_cause_of_exit(call, newest.number);
        check_reset(status, newest);
        reset_orphan(call, admin::hash_of(status.unsafe));
        explain_first_reset();
        explain_engine(call, status, newest);
        if (const auto obstacle = resets_.obstacle(now(), node_name()); !obstacle.empty())
            throw Failure(CONDUCTOR_BAD_CONFIG, obstacle);
        // With --syncmode=execution-layer op-node shows its first block, but refuses a start until its second.
        if (program() == admin::Program::op_node && status.has_head() && !status.has_safe_head())
            throw Failure(CONDUCTOR_REMOTE_ERROR, "the consensus node has no safe head while it starts");
        return evidence_in(call, newest, status);
    }

private:
    static constexpr std::chrono::seconds retry_pause{1};
    static constexpr std::chrono::milliseconds series_pause{250};

    struct Heads {
        conductor_block node, engine;
        std::uint64_t safe;  ///< the number of op-node's safe head
        bool awaits_engine;  ///< as in admin::SyncStatus
    };

    // The status is read first, because a block reaches the engine before it shows there.
    std::optional<Heads> read_heads(const conductor_call& call) try {
        const auto status = sync_status(call);
        const auto engine = engine_head(call);
        check_reset(status, engine);
        return Heads{status.unsafe, engine, status.safe.number, status.awaits_engine()};
    } catch (const Failure&) {
        return std::nullopt;  // the post may work all the same
    }

    // If an insertion has failed, the block stays in op-node's queue. op-node discards the post as a duplicate,
    // and tries again only when another block arrives. On a stopped chain none does, so it gets its own head
    // once more.
    void retry_queue(const conductor_call& call, const Heads& heads) try {
        const bool repeated =
            std::exchange(posted_on_, admin::hash_of(heads.node)) == admin::hash_of(heads.node);
        if ((!repeated && heads.node.number == heads.engine.number) || now() < next_retry_) return;
        next_retry_ = now() + retry_pause;
        Driver::post_payload(call, envelope_of_head(call, heads.node));
    } catch (const Failure& failure) {
        host_.log(CONDUCTOR_LOG_DEBUG, "failed to make op-node retry its queue", {{"err", failure.what()}});
    }

    // After a hard fork, a block that is read back from the engine may lack fields.
    std::string envelope_of_head(const conductor_call& call, const conductor_block& head) {
        try {
            if (auto stored = stored_.envelope_of(call, head)) return *std::move(stored);
        } catch (const Failure& failure) {
            host_.log(CONDUCTOR_LOG_DEBUG, "reading op-node's head from its engine", {{"err", failure.what()}});
        }
        return payload_at(call, head.number);
    }

    // After a power failure op-geth has blocks above its head without their state. It calls them known, and
    // never executes them again. debug_setHead erases them all, so the log must have each of them: it lacks
    // those of an override, and they may exist nowhere else.
    enum class Engine : std::uint8_t { ordinary, syncing, stateless_stored, stateless_unstored };

    /// The one judgement of an engine that may not follow its node. `sample` is a number above `head`.
    /// `awaited`: op-node is above it, and has not begun to derive. Throws if the engine or the log cannot
    /// tell.
    Engine judge_engine(const conductor_call& call, std::uint64_t head, std::uint64_t sample,
                        bool awaited = false) {
        const auto sync = ask_about_engine(call, "eth_syncing");
        const bool claims_sync = sync.ok() && sync.kind() == CONDUCTOR_JSON_OBJECT;
        // op-reth claims a sync from each start until its first block. If that counted, the blocks that it has
        // lost in a crash would never be posted. In a real sync it stores blocks before it executes them.
        // While it downloads the headers it shows no progress at all, and only op-node tells the two apart.
        if (claims_sync && sync.kind("/stages") == CONDUCTOR_JSON_ARRAY)
            return awaited || has_headers_ahead(sync) || block_above(call, head, head + 1) ? Engine::syncing
                                                                                           : Engine::ordinary;
        // op-geth claims a sync while it builds an index, and keeps the target of one that has failed. So its
        // claim never delays a repair that the log allows.
        const bool fetches = claims_sync &&
                             number_in(sync, "/highestBlock") > number_in(sync, "/currentBlock") &&
                             is_outside_log(call, head);
        // Only a snap sync has its current block above the head, and stores blocks without their state.
        if (fetches && number_in(sync, "/currentBlock") > head) return Engine::syncing;
        auto top = block_above(call, head, sample);
        if (!top || !may_be_geth(call)) return fetches ? Engine::syncing : Engine::ordinary;
        for (std::uint64_t step = 1; step > 0;) {
            const auto higher = find_block(call, top->number + step);
            if (higher) top = higher;
            step = higher ? 2 * step : step / 2;
        }
        return stored_.hash_at(call, head + 1) && stored_.has(call, *top) ? Engine::stateless_stored
                                                                          : Engine::stateless_unstored;
    }

    // A refusal is an answer, but a silence is none.
    conductor::Answer ask_about_engine(const conductor_call& call, const char* method) {
        auto answer = ask_engine(admin::PartialCall{host_, call, 2}, method, "[]");
        if (!answer.ok() && answer.status != CONDUCTOR_REMOTE_ERROR) admin::fail(answer, method);
        return answer;
    }

    /// 0 if it is missing: an unknown form of answer must not prevent a repair.
    static std::uint64_t number_in(const conductor::Json& json, const std::string& pointer) {
        return json.kind(pointer) == CONDUCTOR_JSON_MISSING ? 0 : json.natural(pointer);
    }

    static bool has_headers_ahead(const conductor::Json& sync) {
        for (std::uint64_t i = 0; i < sync.length("/stages"); ++i) {
            const auto stage = sync.at("/stages/" + std::to_string(i));
            if (stage.kind("/name") == CONDUCTOR_JSON_STRING && stage.string("/name") == "Headers")
                return number_in(stage, "/block") > number_in(sync, "/currentBlock");
        }
        return false;
    }

    // Without the API `web3`, op-geth refuses in other words than op-reth. An engine that gives no sign counts
    // as op-geth, which would otherwise never be repaired.
    bool may_be_geth(const conductor_call& call) {
        const auto version = ask_about_engine(call, "web3_clientVersion");
        if (!version.ok()) return !version.why().contains("Method not found");
        return version.kind() != CONDUCTOR_JSON_STRING || version.string().contains("Geth") ||
               version.string().contains("geth");
    }

    bool is_outside_log(const conductor_call& call, std::uint64_t head) {
        return !stored_.hash_at(call, head) && !stored_.hash_at(call, head + 1);
    }

    /// Empty also if the engine's head has moved meanwhile.
    std::optional<conductor_block> block_above(const conductor_call& call, std::uint64_t head,
                                               std::uint64_t number) {
        const auto found = find_block(call, number);
        return found && engine_head(call).number == head ? found : std::nullopt;
    }

    std::optional<conductor_block> find_block(const conductor_call& call, std::uint64_t number) try {
        return block_at(call, number);
    } catch (const Failure& failure) {
        if (failure.status != CONDUCTOR_NOT_FOUND) throw;
        return std::nullopt;
    }

    [[nodiscard]] std::string unstored_obstacle(std::uint64_t head) const {
        // Without a first block, op-geth exports nothing above its head.
        return lost_state(head) + ", and the log lacks some of them; save them with admin_exportChain(FILE, " +
               std::to_string(head + 1) + "), call debug_setHead with " + admin::quantity(head) +
               " and admin_importChain(FILE), and restart " + node_name();
    }

    static std::string syncing_obstacle(std::uint64_t head) {
        return "the execution client is syncing from its peers, and has reached block " + std::to_string(head) +
               "; wait until it has caught up. If its log shows no progress, check its peers";
    }

    // Neither leader nor standby may get as far as a post, so this is asked whenever the node is apart from its
    // engine, or stands outside of the log. A node that keeps step costs no request.
    void explain_engine(const conductor_call& call, const admin::SyncStatus& status,
                        const conductor_block& engine) {
        const auto head = engine.number;
        const auto own = status.unsafe.number;
        const bool stands = last_heads_.exchange(head + own) == head + own;
        const bool apart = !status.has_head() || own > head + 1 || head > own + 1;
        if (!stands && !apart) return;
        auto found = Engine::ordinary;
        try {
            // A sync of op-reth leaves both heads where they were, which may be in the log.
            if (!apart && own == head && stored_.hash_at(call, head) && !stored_.hash_at(call, head + 2))
                return;
            found = judge_engine(call, head, std::max(own, head + 1), own > head && status.awaits_engine());
        } catch (const Failure&) {
            return;
        }
        if (found == Engine::syncing) throw Failure(CONDUCTOR_BAD_CONFIG, syncing_obstacle(head));
        // An op-node without a head lets its engine sync, which may then have blocks without state.
        if (found == Engine::stateless_unstored && stands && status.has_head() &&
            (own > head || (own == head && is_outside_log(call, head))))
            throw Failure(CONDUCTOR_BAD_CONFIG, unstored_obstacle(head));
    }

    // Comes before a reset of an op-node that is above its engine, and throws if that reset would not help.
    void prepare_engine(const conductor_call& call, const Heads& heads) {
        const auto head = heads.engine.number;
        const auto found = judge_engine(call, head, heads.node.number, heads.awaits_engine);
        if (found == Engine::ordinary) return;
        if (found == Engine::syncing) throw Failure(CONDUCTOR_REMOTE_ERROR, syncing_obstacle(head));
        if (found == Engine::stateless_unstored) throw Failure(CONDUCTOR_REMOTE_ERROR, unstored_obstacle(head));
        const auto answer = ask_engine(call, "debug_setHead", "[\"" + admin::quantity(head) + "\"]");
        host_.log(CONDUCTOR_LOG_WARN, "asked the execution client to discard its blocks without state",
                  {{"head", std::to_string(head)},
                   {"err", answer.ok() ? "" : answer.why()},
                   {"event", "engine_rewind"}});
        if (answer.status == CONDUCTOR_REMOTE_ERROR)
            resets_.engine_stuck(head, lost_state(head) +
                                           ", and refuses debug_setHead; restart op-geth with debug in "
                                           "--http.api. The log has the blocks");
        // An op-geth that starts at genesis switches to snap sync, and then takes no block from op-node.
        else if (head == 0)
            resets_.engine_stuck(
                head, lost_state(head) +
                          ", and waits for a snap sync; restart that client once more. The log has the blocks");
    }

    static std::string lost_state(std::uint64_t head) {
        return "the execution client has lost the state of its blocks above " + std::to_string(head);
    }

    // op-node exits if its derivation meets a block without state before the first post does.
    admin::SyncStatus status_or_cause_of_exit(const conductor_call& call, std::uint64_t head) try {
        return sync_status(call);
    } catch (const Failure& failure) {
        auto found = Engine::ordinary;
        try {
            if (failure.status == CONDUCTOR_UNREACHABLE) found = judge_engine(call, head, head + 1);
        } catch (const Failure&) {
            throw failure;
        }
        if (found == Engine::ordinary || found == Engine::syncing) throw;
        if (found == Engine::stateless_unstored) throw Failure(CONDUCTOR_BAD_CONFIG, unstored_obstacle(head));
        throw Failure(CONDUCTOR_BAD_CONFIG, lost_state(head) + ", which makes " + node_name() +
                                                " exit; call debug_setHead with " + admin::quantity(head) +
                                                " on that client, then restart it and " + node_name() +
                                                ". The log has the blocks");
    }

    // op-node's event loop notices a start only with its next event, which can be two block times away. A
    // request for the output of a block that is not finalized is such an event. No chain has this block, so
    // the engine has nothing to read.
    void wake_event_loop(const conductor_call& call) {
        (void)ask(call, "optimism_outputAtBlock", R"(["0xffffffffffff"])");
    }

    // op-node resets itself only after it has built a block on a replaced origin. If L1 no longer serves that
    // origin, it retries for ever, never confirms the reorganisation, and the chain stops. A leader without a
    // successor is not started again, so each poll repeats a request that has had no effect.
    void reset_orphan(const conductor_call& call, const Hash& head) {
        if (!evidence_.is_orphaned(head)) started_on_orphan_ = false;
        if (started_on_orphan_)
            reset_derivation(admin::PartialCall{host_, call, 2}, "L1 has replaced the origin of the head");
    }

    // In the reset op-node alone decides which blocks it drops.
    void reset_derivation(const conductor_call& call, const std::string& why) {
        if (!resets_.may_ask(now())) return;
        const auto answer = ask(call, "admin_resetDerivationPipeline");
        // A request that got no response is repeated at the next occasion.
        if (answer.ok() || answer.status == CONDUCTOR_REMOTE_ERROR) resets_.asked(now(), why);
        host_.log(CONDUCTOR_LOG_WARN, "asked op-node to reset",
                  {{"why", why}, {"err", answer.ok() ? "" : answer.why()}, {"event", "node_reset"}});
    }

    void check_reset(const admin::SyncStatus& status, const conductor_block& engine) {
        using enum admin::ResetWatch::Outcome;
        const bool needed =
            status.unsafe.number > engine.number || evidence_.is_orphaned(admin::hash_of(status.unsafe));
        resets_.engine_seen(engine.number);
        const auto outcome = resets_.status_seen(now(), status, needed);
        const auto head = std::to_string(status.unsafe.number);
        if (outcome == done)
            host_.log(CONDUCTOR_LOG_INFO, "op-node has a usable head again",
                      {{"head", head}, {"event", "node_reset_done"}});
        if (outcome == ignored && !resets_.node_follows_source())
            host_.log(CONDUCTOR_LOG_ERROR, "op-node has not reset, restart it",
                      {{"head", head}, {"event", "node_reset_ignored"}});
    }

    admin::ResetWatch resets_;
    std::atomic<bool> started_on_orphan_{false};
    std::atomic<std::uint64_t> last_heads_{0};  ///< the sum of both numbers, at the last query
    std::size_t last_posted_{0};
    Hash posted_on_{};  ///< op-node's head at the last post
    admin::ResetWatch::Time next_retry_{};
    admin::ResetWatch::Time series_until_{};
    bool with_hash_{true};
    bool may_switch_{false};
};

CONDUCTOR_EXPORT_SEQUENCER_DRIVER(OpNode)
