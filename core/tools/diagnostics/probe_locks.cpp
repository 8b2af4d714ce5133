#include <algorithm>
#include <array>
#include <future>

#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/tools/diagnostics/exposed_files.hpp"
#include "core/tools/diagnostics/probes.hpp"

namespace conductor::diagnostics {

namespace {

/// Longer than the interval of a batcher or a scraper.
constexpr std::chrono::minutes caller_memory{15};
constexpr std::chrono::seconds core_thread_limit{4};

template <class Span>
std::int64_t whole_seconds(Span span) {
    return std::chrono::duration_cast<std::chrono::seconds>(span).count();
}

std::optional<LockState> ask_for_locks(const ProbeTargets& targets) {
    auto promise = std::make_shared<std::promise<LockState>>();
    auto state = promise->get_future();
    targets.read_locks(
        [promise = std::move(promise)](LockState found) { promise->set_value(std::move(found)); });
    try {
        if (state.wait_for(core_thread_limit) == std::future_status::ready) return state.get();
    } catch (const std::future_error&) {  // the daemon is stopping
        return std::nullopt;
    }
    return std::nullopt;
}

json::Array ports_json(const config::Settings& settings) {
    json::Array ports;
    const auto add = [&](const char* port, const std::string& host, std::uint16_t number) {
        ports.add(json::Object{}.add("port", port).add("host", host).add("number", number));
    };
    add("raft", settings.consensus.addr, settings.consensus.port);
    add("rpc", settings.rpc.addr, settings.rpc.port);
    if (settings.values.flag("metrics.enabled")) add("metrics", settings.metrics.addr, settings.metrics.port);
    if (!settings.relay.urls.empty()) add("relay", settings.relay.addr, settings.relay.port);
    return ports;
}

void add_expiry(json::Object& out, const TlsTrust& trust) {
    const auto today = std::chrono::system_clock::now();
    if (const auto own = trust.own())
        out.add("certificateExpiresInSeconds", whole_seconds(own->expires - today))
            .add("certificateLifetimeSeconds", own->lifetime.count());
    if (const auto authority = trust.authority_expires())
        out.add("authorityExpiresInSeconds", whole_seconds(*authority - today))
            .add("authorityLifetimeSeconds", trust.authority_lifetime().count());
}

// A reload begins a new record, because the callers before it were judged by other credentials and modes.
void add_callers(json::Object& out, const LockState& state) {
    const auto since = std::max<Instant>(state.applied, now() - caller_memory);
    json::Array refused;
    for (const auto& caller : state.callers->refused(since))
        refused.add(json::Object{}
                        .add("name", caller.name)
                        .add("address", caller.address)
                        .add("method", caller.method)
                        .add("needs", caller.needed.text())
                        .add("count", caller.count)
                        .add("secondsAgo", whole_seconds(now() - caller.last)));
    json::Array plain;
    for (const auto& caller : state.callers->plain(since))
        plain.add(json::Object{}
                      .add("port", caller.port)
                      .add("address", caller.address)
                      .add("count", caller.count)
                      .add("secondsAgo", whole_seconds(now() - caller.last)));
    out.add("watchedSeconds", whole_seconds(now() - since))
        .add("refusedCallers", refused)
        .add("plainCallers", plain);
}

void add_node(json::Object& out, const LockState& state) {
    constexpr std::array verdicts{"refused", "superseded", "valid"};
    const auto call = state.callers->node();
    const auto credential = call ? judge(*call, state.credentials) : auth::NodeCredential::refused;
    out.add("nodeSeen", credential != auth::NodeCredential::refused);
    if (!call) return;
    out.add("node", json::Object{}
                        .add("credential", verdicts.at(static_cast<std::size_t>(credential)))
                        .add("hasToken", call->token.has_value())
                        .add("plain", call->plain));
}

}  // namespace

std::string probe_locks(const ProbeTargets& targets) {
    json::Object out;
    const auto state = ask_for_locks(targets);
    if (!state) return out.add("error", "the daemon's core thread did not respond").text();
    out.add("tlsMode", state->values.text("tls.mode")).add("authMode", state->values.text("auth.mode"));
    out.add("ports", ports_json(targets.settings)).add("allowCidr", targets.settings.raft.allow_cidr);
    json::Object why_open;
    for (const auto& [port, why] : state->why_open) why_open.add(port, why);
    out.add("whyOpen", why_open);
    if (state->tls.trust) add_expiry(out, *state->tls.trust);
    json::Array exposed;
    for (const auto& file : exposed_files(state->values))
        exposed.add(json::Object{}.add("option", file.option).add("path", file.path));
    json::Array plain_peers;
    for (const auto& [id, why] : state->plain_peers)
        plain_peers.add(json::Object{}.add("id", id).add("why", why));
    out.add("exposedFiles", exposed).add("plainPeers", plain_peers);
    out.add("warnings", state->warnings);
    add_callers(out, *state);
    add_node(out, *state);
    return out.text();
}

}  // namespace conductor::diagnostics
