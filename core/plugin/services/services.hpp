// Implements the C tables of services.h for one instance, and enforces limits: only declared metrics with at
// most 32 label values, a rate limit for the log, and only endpoints that the instance's options name. Any
// thread; lives until the last call into the instance has returned.
#pragma once

#include <conductor/services.h>

#include <map>
#include <mutex>
#include <set>
#include <string>

#include "core/plugin/common/owned_fd.hpp"
#include "core/plugin/loading/descriptor.hpp"
#include "core/plugin/loading/options.hpp"
#include "core/plugin/services/ports.hpp"
#include "core/plugin/services/rpc_client.hpp"

namespace conductor::plugin {

class HostServices : public conductor_host {
public:
    static constexpr std::size_t label_values_limit = 32;
    static constexpr double log_lines_per_second = 10;
    static constexpr double log_burst = 50;

    HostServices(std::string name, const Descriptor& descriptor, OptionValues options, Ports ports);
    ~HostServices() = default;
    HostServices(const HostServices&) = delete;
    HostServices& operator=(const HostServices&) = delete;

    /// Cancels the requests of the plugin's own threads.
    void begin_stop() noexcept;

    [[nodiscard]] const Descriptor& descriptor() const noexcept { return descriptor_; }
    [[nodiscard]] const std::string& name() const noexcept { return name_; }
    /// Makes a text of the plugin printable, and masks its secrets. Every such text leaves through here.
    [[nodiscard]] std::string clean(std::string_view text) const;
    [[nodiscard]] const OptionValues& options() const noexcept { return options_; }
    [[nodiscard]] const Ports& ports() const noexcept { return ports_; }
    [[nodiscard]] std::atomic<SteadyTime>& server_free_at() noexcept { return rpc_.server_free_at; }

private:
    friend struct ServiceTables;

    [[nodiscard]] bool may_log(std::uint64_t& dropped_before);
    [[nodiscard]] const MetricSpec* declared(const char* name, bool counter) const;
    [[nodiscard]] MetricSeries series(const MetricSpec& spec, std::string_view label_value);

    std::string name_;
    Descriptor descriptor_;
    OptionValues options_;
    Ports ports_;
    RpcClient rpc_;
    OwnedFd stop_fd_;

    std::mutex mutex_;  // the plugin may log and measure from several threads
    double log_credit_{log_burst};
    std::uint64_t log_credit_at_ns_{0};
    std::uint64_t unreported_lines_{0};  // dropped by the rate limit; the next written line reports them
    std::map<std::string, std::set<std::string, std::less<>>, std::less<>> label_values_;  // by metric
};

}  // namespace conductor::plugin
