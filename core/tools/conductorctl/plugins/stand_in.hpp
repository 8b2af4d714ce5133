// Takes the place of the conductor while a driver is rehearsed, because a node neither starts nor builds
// without one. It claims to lead, and stores nothing. It serves on a thread of its own.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "core/config/settings.hpp"
#include "core/lib/base/ordinal.hpp"

namespace conductor::conductorctl {

class StandIn {
public:
    struct Commit {
        BlockNumber number;
        BlockHash hash;
        std::string envelope;  ///< JSON
    };

    /// Throws a CommandError if it cannot listen there.
    explicit StandIn(const config::RpcSettings& address);
    ~StandIn();
    StandIn(const StandIn&) = delete;
    StandIn& operator=(const StandIn&) = delete;

    /// At first it acknowledges every commit.
    void refuse_commits(bool refuse);
    [[nodiscard]] std::optional<Commit> last_acknowledged() const;
    [[nodiscard]] std::optional<Commit> last_refused() const;

private:
    class Server;
    std::unique_ptr<Server> server_;
};

}  // namespace conductor::conductorctl
