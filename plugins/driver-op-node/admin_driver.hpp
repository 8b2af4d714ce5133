// The common part of the drivers for op-node and kona-node, which differ only in start and stop. It controls
// the sequencer through the consensus node's `admin` API and reads blocks from the execution client
// (docs/design/sequencer-node.md#calls-to-op-node).
#pragma once

#include <conductor/cpp/sequencer_driver.hpp>

#include <atomic>
#include <mutex>
#include <string>

#include "plugins/driver-op-node/l1_evidence.hpp"
#include "plugins/driver-op-node/node_program.hpp"
#include "plugins/driver-op-node/start_watch.hpp"
#include "plugins/driver-op-node/stored_chain.hpp"

namespace admin {

inline constexpr std::int64_t method_not_found = -32601;
inline constexpr std::int64_t invalid_params = -32602;
/// For a status that seldom matters. If it turns out to matter, the next call waits for it.
inline constexpr std::chrono::milliseconds short_status_wait{250};

/// An Ethereum quantity such as `0x1f`.
[[nodiscard]] std::string quantity(std::uint64_t number);
/// `cause` with the method and the endpoint in front of its text.
[[nodiscard]] conductor::Failure failure_at(const std::string& method, const std::string& endpoint,
                                            const conductor::Failure& cause);
/// Parses `0x` and 64 digits. Returns false for any other text.
[[nodiscard]] bool parse_hash(const std::string& text, std::uint8_t* out);
/// Throws the error in `answer`. A transport error keeps its status. An error of the node becomes BAD_CONFIG if
/// the operator must act, otherwise REMOTE_ERROR.
[[noreturn]] void fail(const conductor::Answer& answer, const char* method);

inline constexpr std::array options{
    conductor::consensus_node, conductor::execution_layer,
    conductor::list_of(
        conductor::option_endpoint("execution_fallback", nullptr,
                                   "further endpoints from which the transactions of a block can be read"))};

class Driver : public conductor::SequencerDriver {
public:
    static constexpr std::uint32_t driver_flags = CONDUCTOR_CONCURRENT_QUERIES;

    explicit Driver(conductor::Host host)
        : host_{host}, node_{host.string("node")}, execution_{host.string("execution")} {}

    bool active(const conductor_call& call) override;
    bool conductor_enabled(const conductor_call& call) override;
    conductor_block unsafe_head(const conductor_call& call) override;
    conductor_block block_at(const conductor_call& call, std::uint64_t number) override;
    conductor::Outcome post_payload(const conductor_call& call, std::string_view envelope) override;
    std::string payload_at(const conductor_call& call, std::uint64_t number) override;
    void override_conductor(const conductor_call& call) override;
    conductor::ChainFacts chain_facts(const conductor_call& call) override;
    std::string node_status(const conductor_call& call) override;
    conductor_reorganisation reorganisation(const conductor_call& call, const conductor_block& newest) override;
    conductor::NodeTraits node_traits(const conductor_call& call) override;

protected:
    [[nodiscard]] conductor::Answer ask(const conductor_call& call, const char* method,
                                        std::string_view params = "[]");
    [[nodiscard]] conductor::Answer ask_engine(const conductor_call& call, const char* method,
                                               std::string_view params) const {
        return host_.call(call, execution_, method, params);
    }
    /// Compares the head and then starts the sequencer, for a node that would build on any head.
    /// Without `head` any block will do. With `may_switch` a node that rejects the parameters gets the other
    /// form.
    conductor::Outcome compare_and_start(const conductor_call& call, const std::optional<conductor::Hash>& head,
                                         bool with_hash, bool may_switch);
    /// The hash in the response to a successful stop, or zeros if there is none.
    [[nodiscard]] static conductor::Hash reported_head(const conductor::Answer& answer);

    /// Asks the node which program it is.
    Program identify(const conductor_call& call);
    /// As at the last answer.
    [[nodiscard]] Program program() const { return program_; }
    [[nodiscard]] std::string node_name() const { return traits_of(program_).name; }
    /// Each call to the sequencer of Base's node during its first reset makes it queue another one, and it
    /// builds nothing until all have ended. So only a stop is sent to it meanwhile. False for any other node.
    [[nodiscard]] bool is_in_first_reset(const conductor_call& call);
    /// Throws if is_in_first_reset().
    void spare_first_reset(const conductor_call& call);
    /// Throws if the last status has shown that reset, with the text for `conductorctl status`.
    void explain_first_reset() const;

    [[nodiscard]] SyncStatus sync_status(const conductor_call& call);
    /// Throws unless the node has a head.
    [[nodiscard]] conductor_reorganisation evidence_in(const conductor_call& call,
                                                       const conductor_block& newest, const SyncStatus& status);
    [[nodiscard]] conductor_block engine_head(const conductor_call& call);
    [[nodiscard]] L1Evidence::Time now() const { return L1Evidence::Time{host_.monotonic_ns()}; }

    conductor::Host host_;
    L1Evidence evidence_;
    StoredChain stored_{host_};

private:
    /// What the consensus node has done with the blocks of its engine.
    enum class Blocks : std::uint8_t {
        kept,      ///< also if it has not reached them
        dropped,   ///< L1 has made it go back to an ancestor of `newest`
        replaced,  ///< its safe head is on another branch
    };
    /// Throws if the two are on different branches for another reason.
    [[nodiscard]] Blocks fate_of(const conductor_call& call, const conductor_block& newest,
                                 const SyncStatus& status);
    [[nodiscard]] bool is_replaced(const conductor_call& call, const conductor_block& newest,
                                   const conductor_block& safe);
    void compare_origins(const conductor_call& call, const SyncStatus& status);
    [[nodiscard]] std::optional<conductor_block> head_beside_engine() const;
    /// Whether L1 has made the node drop the stored blocks above its head, if the engine does not have them.
    [[nodiscard]] bool has_dropped_stored(const conductor_call& call, const SyncStatus& status);
    [[nodiscard]] std::optional<L1Block> origin_of(const conductor_call& call,
                                                   const conductor_block& block) const;
    /// The block on which a start would build.
    [[nodiscard]] conductor_block own_head(const conductor_call& call);
    [[nodiscard]] conductor::Answer block(const conductor_call& call, const std::string& which) const;
    [[nodiscard]] conductor::Answer block_by_hash(const conductor_call& call,
                                                  const conductor_block& block) const;
    [[nodiscard]] conductor::Answer existing_block(const conductor_call& call, std::uint64_t number) const;
    std::string node_;
    std::string execution_;
    std::atomic<Program> program_{Program::silent};
    std::atomic<bool> may_be_replaced_{true};  ///< it may have restarted since it was last identified
    StartWatch start_;
    std::atomic<bool> trails_{false};  ///< the last status has shown the consensus node below its engine
    std::atomic<std::uint64_t> judged_head_{0};  ///< at the last call of evidence_in()
    std::atomic<L1Evidence::Time> next_comparison_{};
    mutable std::mutex mutex_;
    /// The last result of unsafe_head(), if the engine has that block but shows a replaced branch.
    std::optional<conductor_block> beside_engine_;
};

}  // namespace admin
