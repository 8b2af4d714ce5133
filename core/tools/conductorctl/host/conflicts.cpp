// What two chains of a host must not share.
#include "core/config/validate.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/url.hpp"
#include "core/tools/conductorctl/host/local_chains.hpp"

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

}  // namespace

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

}  // namespace conductor::conductorctl
