#include "core/tools/diagnostics/diagnostics.hpp"

#include <future>
#include <mutex>
#include <thread>

#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/deadline.hpp"

namespace conductor::diagnostics {

using namespace std::chrono_literals;

namespace {

constexpr Duration diagnostics_limit = 6s;

using ProbeResult = std::shared_future<std::string>;

bool has_finished(const ProbeResult& result) {
    return result.wait_for(0s) == std::future_status::ready;
}

/// Shares one run of a blocking probe among all callers. Any thread.
class SharedProbe {
public:
    explicit SharedProbe(Duration interval) : interval_{interval} {}
    SharedProbe(const SharedProbe&) = delete;
    SharedProbe& operator=(const SharedProbe&) = delete;
    /// A probe must not use static objects while the process exits. One that hangs in the disk is left behind.
    ~SharedProbe() {
        if (result_.valid()) result_.wait_for(diagnostics_limit);
    }

    /// Starts `probe` unless the last run is unfinished or began less than `interval` ago.
    ProbeResult run(std::function<std::string()> probe) {
        const std::lock_guard lock{mutex_};
        if (result_.valid() && (!has_finished(result_) || now() < started_ + interval_)) return result_;
        std::packaged_task<std::string()> task{std::move(probe)};
        result_ = task.get_future().share();
        started_ = now();
        std::thread{std::move(task)}.detach();  // it owns all that it uses
        return result_;
    }

private:
    const Duration interval_;
    std::mutex mutex_;
    ProbeResult result_;
    Instant started_{};
};

struct DiagnosticsState {
    explicit DiagnosticsState(ProbeTargets configured)
        : targets{std::make_shared<const ProbeTargets>(std::move(configured))} {}
    std::shared_ptr<const ProbeTargets> targets;
    SharedProbe connections{2s};
    SharedProbe disk{10s};
    SharedProbe locks{0s};
    SharedProbe libraries{0s};
    SharedProbe node{0s};
};

std::string probe_libraries(const ProbeTargets& targets) {
    json::Array missing;
    const auto files = targets.libraries->get();
    for (const auto& file : *files)
        if (::access(file.c_str(), R_OK) != 0) missing.add(file);
    return json::Object{}.add("missing", missing).text();
}

std::string probe_json(const ProbeResult& result) {
    return has_finished(result) ? result.get() : R"({"error":"no result within 6s"})";
}

boost::asio::awaitable<rpc::Answer> run_diagnostics(DiagnosticsState& state, const control::RaftView& cluster) {
    try {
        const auto targets = state.targets;
        const auto servers = cluster.membership().servers;
        const auto connections =
            state.connections.run([targets, servers] { return probe_connections(*targets, servers); });
        const auto disk = state.disk.run([targets] { return probe_disk(targets->settings); });
        const auto locks = state.locks.run([targets] { return probe_locks(*targets); });
        const auto libraries = state.libraries.run([targets] { return probe_libraries(*targets); });
        const auto until = now() + diagnostics_limit;
        while (now() < until && !(has_finished(connections) && has_finished(disk) && has_finished(locks) &&
                                  has_finished(libraries)))
            co_await pause_for(20ms);
        json::Object result;
        result.raw("connections", probe_json(connections))
            .raw("disk", probe_json(disk))
            .raw("locks", probe_json(locks))
            .raw("libraries", probe_json(libraries));
        co_return result.text();
    } catch (const std::exception& error) {  // the process is out of threads or file descriptors
        co_return rpc::application_error(std::string{"diagnostics failed: "} + error.what());
    }
}

boost::asio::awaitable<rpc::Answer> run_node_probe(DiagnosticsState& state) {
    try {
        const auto result = state.node.run([targets = state.targets] { return probe_node(*targets); });
        for (const auto until = now() + diagnostics_limit; now() < until && !has_finished(result);)
            co_await pause_for(10ms);
        co_return probe_json(result);
    } catch (const std::exception& error) {
        co_return rpc::application_error(std::string{"the probe failed: "} + error.what());
    }
}

}  // namespace

void add_diagnostics_method(rpc::MethodTable& table, const control::RaftView& cluster, ProbeTargets targets) {
    const auto state = std::make_shared<DiagnosticsState>(std::move(targets));
    table.add<>("conductor_diagnostics", rpc::Access::read(auth::Role::monitor),
                [state, &cluster] { return run_diagnostics(*state, cluster); });
    table.add<>("conductor_probeNode", rpc::Access::read(auth::Role::monitor),
                [state] { return run_node_probe(*state); });
}

}  // namespace conductor::diagnostics
