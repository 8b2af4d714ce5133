// `check`: whether the daemon would start, and whether another chain of this host is in its way.
#include <ostream>

#include "core/config/validate.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/url.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"
#include "core/tools/conductorctl/host/service.hpp"

namespace conductor::conductorctl {
namespace {

/// A port that a conductor opens, or at which it calls its node or its engine.
struct PortUse {
    std::string option;
    std::string host;  ///< empty: all addresses
    std::int64_t port;
    std::string path;  ///< of a call; one port can serve the nodes of several chains

    [[nodiscard]] bool listens() const { return path.empty(); }
    [[nodiscard]] bool covers(const PortUse& other) const {
        return host == other.host || (host.empty() && (other.listens() || other.host == "127.0.0.1"));
    }
    [[nodiscard]] bool collides_with(const PortUse& other) const {
        return port == other.port && (covers(other) || other.covers(*this)) &&
               (listens() || other.listens() || path == other.path);
    }
};

std::string usual_name_of(const std::string& host) {
    if (host == "localhost") return "127.0.0.1";
    return host == "0.0.0.0" || host == "::" ? "" : host;
}

std::vector<PortUse> ports_of(const config::Resolved& values) {
    std::vector<PortUse> uses;
    for (const auto address : config::listen_options(values)) {
        const auto part = address.substr(0, address.find('.'));
        const auto option = text::concat(part, part == "websocket" ? ".server-port" : ".port");
        if (const auto port = values.integer(option); port != 0)
            uses.push_back({option, usual_name_of(values.text(address)), port, ""});
    }
    for (const auto* option : {"node.rpc", "execution.rpc"}) {
        const auto& given = values.text(option);
        if (const auto url = http::is_tls_url(given) ? http::read_tls_url(given) : http::read_url(given))
            uses.push_back({option, usual_name_of(url->host), url->port, url->target});
    }
    return uses;
}

std::vector<std::string> conflicts_of(const LocalChain& chain) {
    std::vector<std::string> found;
    for (const auto& other : neighbours_of(chain.place)) {
        for (const auto& ours : ports_of(chain.daemon.settings.values))
            for (const auto& theirs : ports_of(other.daemon.settings.values))
                if (ours.collides_with(theirs))
                    found.push_back(text::concat(ours.option, " has port ", std::to_string(ours.port),
                                                 ", which ", other.place.unit(), " has as ", theirs.option));
        if (chain.data() == other.data())
            found.push_back(
                text::concat(other.place.unit(), " has the same data directory, ", chain.data().string()));
    }
    return found;
}

// Outside a unit the daemon itself gives up root before it runs a plugin.
ProgramResult check_with(const config::Environment& variables) {
    const auto beside = installed("bin/conductord");
    return try_program({std::filesystem::exists(beside) ? beside.string() : "conductord", "--check-config"},
                       variables);
}

}  // namespace

int check_configuration(const Context& context) {
    const auto local = context.local_daemon();
    const LocalChain chain{context.packaged_chain()};
    const auto file = std::filesystem::absolute(context.value("--env-file")).lexically_normal();
    const bool packaged = file == chain.place.env_file() && std::filesystem::exists(file.parent_path());
    const bool as_service = packaged && systemd_runs();
    if (as_service) require_root(context);
    const auto result =
        as_service ? check_as_service(chain.place, chain.storage()) : check_with(local.variables);
    const auto conflicts = packaged && chain.is_configured() ? conflicts_of(chain) : std::vector<std::string>{};
    const bool ok = result.succeeded && conflicts.empty();
    if (context.json()) {
        json::Object out;
        out.add("ok", ok).add("output", result.output).add("conflicts", conflicts);
        context.out << out.text() << '\n';
    } else {
        // The daemon's last words would contradict a conflict.
        if (ok || !result.succeeded) context.out << result.output;
        for (const auto& conflict : conflicts) context.out << "Conflict: " << conflict << ".\n";
    }
    return ok ? exit_ok : exit_failed;
}

}  // namespace conductor::conductorctl
