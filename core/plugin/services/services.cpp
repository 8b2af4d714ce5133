#include "core/plugin/services/services.hpp"

#include <conductor/draft/stored_blocks.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/plugin/common/secrets.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/services/json_select.hpp"

namespace conductor::plugin {
namespace {
static_assert(static_cast<int>(LogLevel::debug) == CONDUCTOR_LOG_DEBUG);
static_assert(static_cast<int>(LogLevel::error) == CONDUCTOR_LOG_ERROR);

constexpr std::uint32_t pairs_limit = 32;

}  // namespace

// The functions of the C tables. No exception may reach the plugin: if memory runs out, a function returns
// INTERNAL or does nothing.
struct ServiceTables {
    static HostServices& of(const conductor_host* host) {
        return static_cast<HostServices&>(*const_cast<conductor_host*>(host));
    }

    static const void* service(const conductor_host* host, const char* id) {
        const auto& services = of(host);
        if (id == nullptr) return nullptr;
        const std::string_view wanted{id};
        if (wanted == CONDUCTOR_LOG) return &log;
        if (wanted == CONDUCTOR_CLOCK) return &clock;
        if (wanted == CONDUCTOR_CONFIG) return &config;
        if (wanted == CONDUCTOR_METRICS) return &metrics;
        if (wanted == CONDUCTOR_ROLE) return &role;
        // A transfer strategy gets no network access. The host polls the other members for it.
        const bool has_network = services.descriptor_.kind != CONDUCTOR_LEADER_TRANSFER;
        if (wanted == CONDUCTOR_RPC && has_network) return &rpc;
        if (wanted == CONDUCTOR_RPC_BATCH && has_network) return &rpc_batch;
        if (wanted == CONDUCTOR_STORED_BLOCKS && services.descriptor_.kind == CONDUCTOR_SEQUENCER_DRIVER)
            return &stored;
        return nullptr;
    }

    static void write(const conductor_host* host, std::int32_t level, conductor_text message,
                      const conductor_pair* pairs, std::uint32_t count) noexcept try {
        auto& services = of(host);
        std::uint64_t dropped_before = 0;
        if (!services.may_log(dropped_before)) return;
        const auto cleaned = [&services](conductor_text text, std::size_t bound) {
            return services.clean(as_view(text).substr(0, bound));
        };
        std::vector<LogPair> flat;
        flat.reserve(std::min(count, pairs_limit) + 1);
        for (std::uint32_t i = 0; i < std::min(count, pairs_limit); ++i)
            flat.emplace_back(cleaned(pairs[i].key, reason_bound), cleaned(pairs[i].value, detail_bound));
        if (dropped_before > 0) flat.emplace_back("dropped_lines", std::to_string(dropped_before));
        const auto bounded = std::clamp<std::int32_t>(level, CONDUCTOR_LOG_DEBUG, CONDUCTOR_LOG_ERROR);
        services.ports_.log->write(static_cast<LogLevel>(bounded), services.name_, services.descriptor_.id,
                                   cleaned(message, detail_bound), flat);
    } catch (...) {
    }

    static std::uint64_t monotonic_ns(const conductor_host* host) {
        return of(host).ports_.clock->monotonic_ns();
    }
    static std::int64_t unix_ns(const conductor_host* host) { return of(host).ports_.clock->unix_ns(); }

    static std::uint32_t current_role(const conductor_host* host) { return *of(host).ports_.role; }

    static std::uint32_t count_of(const conductor_host* host, const char* key) {
        return key == nullptr ? 0 : static_cast<std::uint32_t>(of(host).options_.of(key).size());
    }
    template <class T>
    static conductor_status number(const conductor_host* host, const char* key, std::uint32_t index, T* out) {
        if (index >= count_of(host, key)) return CONDUCTOR_NOT_FOUND;
        const auto* found = std::get_if<T>(&of(host).options_.of(key)[index]);
        if (found == nullptr) return CONDUCTOR_BAD_CONFIG;
        *out = *found;
        return CONDUCTOR_OK;
    }
    static conductor_status string(const conductor_host* host, const char* key, std::uint32_t index,
                                   conductor_sink to) {
        if (index >= count_of(host, key)) return CONDUCTOR_NOT_FOUND;
        const auto* found = std::get_if<std::string>(&of(host).options_.of(key)[index]);
        if (found == nullptr) return CONDUCTOR_BAD_CONFIG;
        return write_to(to, *found) ? CONDUCTOR_OK : CONDUCTOR_TRUNCATED;
    }

    static void gauge(const conductor_host* host, const char* name, conductor_text label, double value) noexcept
        try {
        auto& services = of(host);
        if (const auto* spec = services.declared(name, false))
            services.ports_.metrics->gauge(services.series(*spec, as_view(label)), value);
    } catch (...) {
    }
    static void count(const conductor_host* host, const char* name, conductor_text label,
                      std::uint64_t delta) noexcept try {
        auto& services = of(host);
        if (const auto* spec = services.declared(name, true))
            services.ports_.metrics->count(services.series(*spec, as_view(label)), delta);
    } catch (...) {
    }

    /// Runs `send(client, target)` if an option of the instance names the endpoint. A request from
    /// a plugin's own thread has no `call`: it has the endpoint's timeout, and stopping the instance cancels
    /// it.
    template <class Send>
    static conductor_status request(const conductor_host* host, const conductor_call* call,
                                    conductor_text endpoint, const conductor_sink& to, Send send) noexcept try {
        auto& services = of(host);
        if (!services.options_.names_endpoint(services.descriptor_, as_view(endpoint))) {
            write_to(to, R"({"code":0,"message":"no option of this instance names that endpoint","http":0})");
            return CONDUCTOR_BAD_CONFIG;
        }
        HttpCall target{.endpoint = as_view(endpoint),
                        .cancel_fd = call == nullptr ? services.stop_fd_.get() : call->cancel_fd};
        target.limit =
            services.descriptor_.kind == CONDUCTOR_SEQUENCER_DRIVER ? driver_answer_bound : rpc_answer_bound;
        target.tests_certificate = services.descriptor_.id == http_check_id;
        if (call != nullptr && call->deadline_ns < INT64_MAX)
            target.deadline = exchange_deadline(SteadyTime{std::chrono::nanoseconds{call->deadline_ns}},
                                                SteadyTime::clock::now());
        const RpcReply reply = send(services.rpc_, target);
        return write_to(to, reply.text) || reply.status < 0 ? reply.status : CONDUCTOR_TRUNCATED;
    } catch (...) {
        return CONDUCTOR_INTERNAL;
    }

    static conductor_status json(const conductor_host* host, const conductor_call* call,
                                 conductor_text endpoint, conductor_text method, conductor_text params,
                                 conductor_sink result) {
        return request(host, call, endpoint, result, [&](RpcClient& client, const HttpCall& target) {
            return client.json(target, as_view(method), as_view(params));
        });
    }
    static conductor_status batch(const conductor_host* host, const conductor_call* call,
                                  conductor_text endpoint, const conductor_ask* asks, std::uint32_t count,
                                  conductor_answers answers, conductor_sink error) {
        const auto take = [&](std::size_t index, conductor_status status, std::string_view text) {
            answers.take(answers.self, static_cast<std::uint32_t>(index), status, as_slice(text));
        };
        return request(host, call, endpoint, error, [&](RpcClient& client, const HttpCall& target) {
            return client.batch(target, {asks, count}, take);
        });
    }
    static conductor_status get(const conductor_host* host, const conductor_call* call, conductor_text endpoint,
                                conductor_text path, std::int32_t* http_status, conductor_sink body) {
        return request(host, call, endpoint, body, [&](RpcClient& client, const HttpCall& target) {
            return client.fetch(target, as_view(path), std::nullopt, *http_status);
        });
    }
    static conductor_status post(const conductor_host* host, const conductor_call* call,
                                 conductor_text endpoint, conductor_text path, conductor_text sent,
                                 std::int32_t* http_status, conductor_sink body) {
        return request(host, call, endpoint, body, [&](RpcClient& client, const HttpCall& target) {
            return client.fetch(target, as_view(path), as_view(sent), *http_status);
        });
    }
    static conductor_status select(const conductor_host*, conductor_text json, conductor_text pointer,
                                   conductor_json* out) {
        return json_select(json, pointer, out);
    }

    static conductor_status read_stored(const conductor_host* host, const conductor_call* call,
                                        std::uint64_t number, std::uint8_t* hash,
                                        conductor_sink envelope) noexcept try {
        if (call == nullptr || hash == nullptr) return CONDUCTOR_BAD_CONFIG;
        const bool wanted = envelope.append != nullptr;
        const auto found = of(host).ports_.stored_blocks->read(*call, BlockNumber{number}, wanted);
        std::ranges::copy(found.hash.bytes, hash);
        if (wanted && found.status == CONDUCTOR_OK) envelope.append(envelope.self, as_slice(found.envelope));
        return found.status;
    } catch (const std::exception&) {
        return CONDUCTOR_UNREACHABLE;
    }

    static constexpr conductor_stored_blocks stored{sizeof(conductor_stored_blocks), 0, &read_stored};
    static constexpr conductor_log log{sizeof(conductor_log), 0, &write};
    static constexpr conductor_clock clock{sizeof(conductor_clock), 0, &monotonic_ns, &unix_ns};
    static constexpr conductor_config config{sizeof(conductor_config), 0,      &count_of, &number<std::int64_t>,
                                             &number<double>,          &string};
    static constexpr conductor_metrics metrics{sizeof(conductor_metrics), 0, &gauge, &count};
    static constexpr conductor_rpc rpc{sizeof(conductor_rpc), 0, &json, &get, &select, &post};
    static constexpr conductor_role role{sizeof(conductor_role), 0, &current_role};
    static constexpr conductor_rpc_batch rpc_batch{sizeof(conductor_rpc_batch), 0, &batch};
};

HostServices::HostServices(std::string instance_name, const Descriptor& descriptor, OptionValues options,
                           Ports ports)
    : conductor_host{},
      name_{std::move(instance_name)},
      descriptor_{descriptor},
      options_{std::move(options)},
      ports_{std::move(ports)},
      rpc_{*ports_.http},
      stop_fd_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {
    size = sizeof(conductor_host);
    abi_major = CONDUCTOR_ABI_MAJOR;
    abi_minor = CONDUCTOR_ABI_MINOR;
    instance = as_slice(name_);
    service = &ServiceTables::service;
}

void HostServices::begin_stop() noexcept {
    if (stop_fd_.get() >= 0) ::eventfd_write(stop_fd_.get(), 1);
}

std::string HostServices::clean(std::string_view text) const {
    if (text.empty()) return {};
    auto secrets = *ports_.secrets->get();
    secrets.insert(secrets.end(), options_.secrets.begin(), options_.secrets.end());
    std::ranges::copy(ports_.http->tokens(), std::back_inserter(secrets));
    return with_masked_urls(sanitize_text(text, secrets));
}

bool HostServices::may_log(std::uint64_t& dropped_before) {
    const auto now = ports_.clock->monotonic_ns();
    const std::scoped_lock lock{mutex_};
    const auto passed = now - std::min(now, log_credit_at_ns_);
    if (log_credit_at_ns_ != 0)
        log_credit_ =
            std::min(log_burst, log_credit_ + static_cast<double>(passed) * 1e-9 * log_lines_per_second);
    log_credit_at_ns_ = now;
    if (log_credit_ < 1) {
        ++unreported_lines_;
        return false;
    }
    log_credit_ -= 1;
    dropped_before = std::exchange(unreported_lines_, 0);
    return true;
}

const MetricSpec* HostServices::declared(const char* name, bool counter) const {
    const auto* spec = name == nullptr ? nullptr : descriptor_.metric(name);
    return spec != nullptr && spec->counter == counter ? spec : nullptr;
}

MetricSeries HostServices::series(const MetricSpec& spec, std::string_view label_value) {
    MetricSeries out{name_, spec.name, spec.summary, spec.label, {}};
    if (spec.label.empty()) return out;
    const auto value = clean(label_value.substr(0, reason_bound));
    const std::scoped_lock lock{mutex_};
    auto& seen = label_values_[spec.name];  // never shrinks, so `out` may point into it
    out.label_value = "other";
    if (seen.contains(value) || seen.size() < label_values_limit) out.label_value = *seen.insert(value).first;
    return out;
}

}  // namespace conductor::plugin
