// An operator's transfer of leadership, and the reset of the replicated head
// (docs/formats/payloads.md#reset-entry). Errors have op-conductor's texts. Pure; core thread.
#pragma once

#include "core/conductor/member/ports.hpp"

namespace conductor::member {

class OperatorMoves {
public:
    using Chosen = std::function<void(const ServerId& successor, const std::string& why)>;
    struct Dependencies {
        Clock& clock;
        RaftPort& raft;
        std::function<peer_status::View()> peers;
        /// Runs its argument at the moment for a planned transfer.
        std::function<void(std::function<void()>)> prepare_transfer;
        /// Names the best successor; an empty id lets Raft choose.
        std::function<void(Chosen)> choose;
        std::function<void(const ServerId& target, const std::string& why, const std::string& by)>
            transfer_began;
        /// Reads the payload of the node's head, which must have this hash.
        std::function<void(BlockHash, NodeQueries::PayloadDone)> read_head;
        std::function<bool()> stranded;  ///< no node has the replicated head
        std::function<void(const control::Line&)> log;
    };
    /// `transfer_limit` is `raft.transfer-timeout`.
    OperatorMoves(ServerId self, Duration transfer_limit, Dependencies deps)
        : self_{std::move(self)}, transfer_limit_{transfer_limit}, deps_{std::move(deps)} {}

    /// Why a transfer cannot even begin; empty if it can.
    [[nodiscard]] std::string transfer_refusal(const std::optional<ServerId>& target) const;
    /// Without a `target` the best member gets leadership. `by` is the caller.
    void transfer(const std::optional<ServerId>& target, const std::string& by,
                  const control::OperatorDone& done);
    void reset_head(BlockHash hash, const control::OperatorDone& done);
    /// No further call is made to a port.
    void stop() { stopped_ = true; }

private:
    struct Transfer {
        std::optional<ServerId> named;
        LogIndex last;  ///< of this member's log when the transfer began
        Instant until;
        control::OperatorDone done;
    };
    void begin(const Transfer& transfer, const ServerId& target, const std::string& why, const std::string& by);
    void await_successor(const Transfer& transfer, const std::string& error);
    [[nodiscard]] bool leads() const;
    [[nodiscard]] std::string reset_refusal() const;

    ServerId self_;
    Duration transfer_limit_;
    Dependencies deps_;
    bool resetting_{false};
    bool stopped_{false};
};

}  // namespace conductor::member
