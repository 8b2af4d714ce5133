#include "core/tools/conductorctl/cluster/credentials.hpp"

#include <algorithm>
#include <optional>

#include "core/config/load.hpp"
#include "core/config/remedies.hpp"
#include "core/lib/auth/policy.hpp"
#include "core/lib/base/masked_path.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/loopback.hpp"
#include "core/tools/cluster_view/cluster.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

std::string token_of_file(const std::string& path, const std::string& source) {
    // The value is not shown: a user may have given the token instead of its file.
    if (const auto file = config::disk_files().read(path); !file)
        throw CommandError{source + ": " + file.error().text, {}, exit_usage};
    auto token = config::read_token(path);
    if (token.empty() || !std::ranges::all_of(token, [](char c) { return c > ' ' && c <= '~'; }))
        throw CommandError{source + ": the first line of " + path + " must be one token, without name or role",
                           {},
                           exit_usage};
    return token;
}

Result<std::string, std::vector<std::string>> local_operator_token(const std::string& path) {
    const auto file = config::disk_files().read(path);
    if (!file) return std::vector{"auth.file: open " + masked_path(path) + ": " + file.error().text};
    const auto credentials = auth::read_credentials(file->text, path);
    if (!credentials) return credentials.error();
    return auth::first_token(*credentials, auth::Role::admin);
}

// With --rpc or a cluster file, a command needs no local configuration. Session reports a missing file.
std::optional<config::LocalDaemon> local_daemon_if_any(const Context& context, const ClusterFile& file) {
    try {
        auto local = context.local_daemon();
        // The other networks of a file may belong to other customers, who must not get this chain's token.
        const bool of_other_network = file.networks.size() > 1 && !context.is_typed("--env-file") &&
                                      file.find(local.settings.raft.server_id) == nullptr;
        return of_other_network ? std::nullopt : std::optional{std::move(local)};
    } catch (const CommandError&) {
        return std::nullopt;
    }
}

CredentialFiles files_of_options(const Context& context) {
    const auto path = [&](const char* option) {
        return context.has(option) ? std::optional{context.value(option)} : std::nullopt;
    };
    return {path("--token-file"), path("--client-cert"), path("--client-key")};
}

/// Collects the parts of OwnCredentials. A local file that cannot be used is a problem, not an error, because
/// an open cluster needs none of them.
struct CredentialSearch {
    CredentialSearch(const Context& context, const ClusterFile& file)
        : local{local_daemon_if_any(context, file)},
          of_network{file.credentials.any()},
          files{of_network ? file.credentials : files_of_options(context)},
          local_authority{!context.has("--cert") && !file.own_authority && !setting("tls.ca").empty()},
          ca{file.certificates, context.has("--cert") && !file.own_authority ? "--cert" : "cert_path"} {
        if (local_authority) ca = {setting("tls.ca"), "tls.ca"};
    }

    [[nodiscard]] std::string setting(std::string_view name) const {
        return local ? local->settings.values.text(name) : "";
    }

    void take_files() {
        if (files.token) own.token = token_of_file(*files.token, of_network ? "token_file" : "--token-file");
        const PemFile cert{files.certificate.value_or(""), of_network ? "client_cert" : "--client-cert"};
        const auto key = files.key ? PemFile{*files.key, of_network ? "client_key" : "--client-key"} : cert;
        if (of_network && files.certificate && ca.path.empty())
            throw CommandError{"client_cert needs the network's cert_path", {}, exit_usage};
        if (files.certificate && (cert.path.empty() || ca.path.empty()))
            throw CommandError{
                cert.path.empty() ? "--client-cert is empty" : "--client-cert needs the cluster's CA",
                "Give the certificate with --client-cert FILE, and the CA with --cert FILE.", exit_usage};
        if (!ca.path.empty()) own.tls.trust = value_or_fail(TlsTrust::load(ca, cert, key), exit_usage);
    }

    void take_local_daemon() {
        if (const auto path = setting("auth.file"); !path.empty()) {
            if (auto token = local_operator_token(path)) {
                own.token = std::move(*token);
            } else {
                problems.push_back(token.error().front());
            }
        }
        if (ca.path.empty()) return;
        auto trust = TlsTrust::load(ca, {setting("tls.cert"), "tls.cert"}, {setting("tls.key"), "tls.key"});
        if (!trust && !setting("tls.cert").empty()) {
            // The token still works if the member's own certificate has expired.
            problems.push_back(trust.error().text);
            certificate_unusable = true;
            trust = TlsTrust::load(ca, {}, {});
        }
        if (trust) own.tls.trust = std::move(*trust);
        // Without the authority the token would travel in plain text to members that offer TLS.
        if (!trust && local_authority) own.token.clear();
        if (!trust && local_authority && problems.empty()) problems.push_back(trust.error().text);
    }

    std::optional<config::LocalDaemon> local;
    bool of_network;        ///< the source of `files`
    CredentialFiles files;  ///< if there is one, the daemon's are not used
    bool local_authority;
    PemFile ca;
    http::OwnCredentials own{};
    std::vector<std::string> problems{};
    bool certificate_unusable{false};  ///< that of the local daemon
};

std::string hint_for(const CredentialSearch& search) {
    std::string out;
    if (search.files.any()) {
        out =
            "The credential must be in the member's auth.file, with the role operator, or monitor for reading.";
    } else if (!search.own.token.empty()) {
        out = "The tool has used the first operator token of " + search.setting("auth.file") +
              ". Every member must have that line.";
    } else if (search.problems.empty() && !search.setting("auth.file").empty()) {
        out = search.setting("auth.file") +
              " has no token with the role operator. Add one, or give --token-file FILE.";
    } else {
        out = "Run the command " + config::remedies().beside_daemon + ", or give --token-file FILE.";
    }
    if (!search.own.tls.trust) out += " For TLS, give the cluster's CA with --cert FILE.";
    if (!search.files.any() && search.local && !search.local->problems.empty())
        out += " Not read: " + text::join(search.local->problems, "; ");
    return out;
}

}  // namespace

Credentials::Credentials(const Context& context, const ClusterFile& file) {
    if (context.has("--client-key") && !context.has("--client-cert"))
        throw CommandError{"--client-key needs --client-cert", {}, exit_usage};
    CredentialSearch search{context, file};
    if (search.files.any()) {
        search.take_files();
    } else {
        search.take_local_daemon();
    }
    for (const auto& problem : search.problems)
        context.warn("cannot use the local daemon's credentials: " + problem);
    hint_ = hint_for(search);
    if (search.files.certificate) client_certificate_ = search.own.tls.trust;
    if (search.own.tls.trust) {
        // Members without TLS stay in reach while the cluster is being locked. Once it is, nobody on the path
        // can get the token by breaking the handshake.
        const bool locked = search.local_authority && search.setting("tls.mode") == "require";
        search.own.tls.mode = locked ? tls::Mode::require : tls::Mode::prefer;
    }
    // If the certificate is unusable, a TLS handshake fails. The local member serves plain calls on loopback.
    if (const auto own =
            search.certificate_unusable ? http::read_endpoint(search.local->rpc_url, "") : ErrorText{};
        own && is_loopback_host(own->url.host)) {
        local_ = own->url;
        without_tls_ =
            std::make_shared<const Live<http::OwnCredentials>>(http::OwnCredentials{.token = search.own.token});
    }
    if (search.own.tls.trust || !search.own.token.empty())
        own_ = std::make_shared<const Live<http::OwnCredentials>>(std::move(search.own));
}

// With authorities of its own, an https address is checked only for its host name, and so would get no token.
std::shared_ptr<const TlsTrust> Credentials::trust_for_discovered(std::shared_ptr<const TlsTrust> usual) const {
    if (own_ && own_->get()->tls.trust && !own_->get()->token.empty()) return nullptr;
    if (client_certificate_) return client_certificate_;
    return usual;
}

std::string Credentials::hint(std::string_view error) const {
    const auto facts = cluster_view::read_error(error);
    if (facts.ours_refused)
        return "Give --client-cert a current certificate from the cluster's CA. On a member's host, renew "
               "tls.cert.";
    if (facts.theirs_expired) return cluster_view::expiry_remedy;
    if (facts.wrong_name) return "Use a host name or address that the member's certificate has.";
    if (facts.unverified) return "Give the cluster's current CA with --cert FILE.";
    return hint_;
}

http::Endpoint Credentials::for_named(http::Endpoint conductor) const {
    return attach(std::move(conductor), "", true);
}

http::Endpoint Credentials::for_discovered(http::Endpoint conductor, const std::string& id) const {
    return attach(std::move(conductor), id, false);
}

http::Endpoint Credentials::attach(http::Endpoint conductor, const std::string& id, bool named) const {
    const bool local = without_tls_ && conductor.url.host == local_.host && conductor.url.port == local_.port;
    conductor.member = {local ? without_tls_ : own_, id, named};
    if (conductor.trust && client_certificate_) conductor.trust = client_certificate_;
    return conductor;
}

}  // namespace conductor::conductorctl
