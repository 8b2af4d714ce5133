// Everything outside of its process that a command touches: clocks, other programs and the configuration of
// this host. The simulator (tests/sim/hosts) replaces it, and so runs the commands themselves in virtual time.
// Every function blocks, each within the timeout that it is given.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/lib/http/jsonrpc_client.hpp"
#include "core/tools/cluster_view/survey.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

/// The JSON text of the result.
using Response = Result<std::string, http::RpcFailure>;

/// The result of a dial if the host responds and nothing listens. The other errors are only for display.
constexpr const char* dial_refused{"connection refused"};

class Surroundings {
public:
    virtual ~Surroundings() = default;

    [[nodiscard]] virtual Instant now() const = 0;
    [[nodiscard]] virtual std::int64_t unix_ms() const = 0;
    virtual void sleep(Duration time) = 0;

    virtual cluster_view::Survey survey(const cluster_view::SurveyPlan& plan) = 0;
    /// Makes all calls at once, and returns the responses in the same order.
    virtual std::vector<Response> call_all(const std::vector<http::RpcCall>& calls) = 0;
    /// Connects to all `host:port` at once. Returns the error for each, or an empty text.
    virtual std::vector<std::string> dial_all(const std::vector<std::string>& addresses, Duration limit) = 0;

    [[nodiscard]] virtual config::LocalDaemon local_daemon(const Context& context) const = 0;
};

[[nodiscard]] std::unique_ptr<Surroundings> real_surroundings();

/// Why the file of `--config` or `--env-file` cannot be read. Empty if it can, or if none is named.
/// Throws if `--network` selects no chain.
[[nodiscard]] std::string named_file_problem(const Context& context);

}  // namespace conductor::conductorctl
