// Exchanges the answers of `conductor_status` through the Raft port, so that one member can show the whole
// cluster without the others' RPC ports (docs/formats/wire.md#reports). Core thread.
#pragma once

#include <functional>
#include <set>
#include <vector>

#include "core/conductor/report/report.hpp"
#include "core/daemon/control/asio_loop.hpp"
#include "core/lib/auth/policy.hpp"
#include "core/raft/node/raft_links.hpp"

namespace conductor::daemon {

class ReportExchange {
public:
    using OwnReport = std::function<void(std::function<void(report::Report)>)>;
    /// Gets a JSON array of reports, of which the first is this member's.
    using Done = std::function<void(std::string)>;

    ReportExchange(boost::asio::io_context& core, ServerId self, auth::LivePolicy auth, OwnReport own_report);

    /// `links` outlives stop().
    void open(raft_node::RaftLinks& links);
    void stop();
    /// Asks the `others` at once, and leaves out those that are late. Callers share the rounds of questions, so
    /// their number does not change the load on the members.
    void gather(std::vector<ServerId> others, Done done);

private:
    struct Round;
    void begin_round();
    void take(const std::shared_ptr<Round>& round, const std::string& report);
    void end_round(const std::shared_ptr<Round>& round);
    [[nodiscard]] bool admits(const transport::AskedQuestion& asked) const;

    AsioLoop clock_;
    const ServerId self_;
    const auth::LivePolicy auth_;
    const OwnReport own_report_;
    raft_node::RaftLinks* links_{nullptr};
    std::vector<ServerId> others_;
    std::vector<Done> waiting_;  ///< for the next round; the RPC server limits their number
    std::set<ServerId> asked_;   ///< their question is open
    bool busy_{false};
};

}  // namespace conductor::daemon
