// Logs the events of the RPC server, including an audit line for each call that changes the conductor's state.
// Any thread.
#pragma once

#include "core/conductor/rpc/observer.hpp"

namespace conductor::daemon {

class RpcLog final : public rpc::RpcObserver {
public:
    void call_answered(const rpc::CallRecord& record) override;
    void commit_begins(BlockNumber number, const BlockHash& hash) override;
    void commit_answered(const rpc::CommitRecord& record) override;
    void body_refused(std::uint64_t declared, std::uint64_t limit) override;
    void connection_refused() override;
};

}  // namespace conductor::daemon
