// What the tool shows to a conductor, and to which one (docs/conductorctl.md#credentials).
#pragma once

#include <memory>
#include <string>

#include "core/lib/http/endpoint.hpp"
#include "core/tools/conductorctl/cluster/cluster_file.hpp"

namespace conductor::conductorctl {

class Credentials {
public:
    /// Takes those of the file's network, or else of the options, or else of the local daemon. Throws if a file
    /// of the first two cannot be used.
    Credentials(const Context& context, const ClusterFile& file);

    /// For an address that the operator has written.
    [[nodiscard]] http::Endpoint for_named(http::Endpoint conductor) const;
    /// For an address that a member has reported, or a guess. It gets the token only after the certificate of
    /// `id`.
    [[nodiscard]] http::Endpoint for_discovered(http::Endpoint conductor, const std::string& id) const;
    /// Null if the tool has neither a token nor an authority.
    [[nodiscard]] const std::shared_ptr<const Live<http::OwnCredentials>>& own() const { return own_; }
    /// SurveyPlan::trust, if `usual` has the authorities for https.
    [[nodiscard]] std::shared_ptr<const TlsTrust> trust_for_discovered(
        std::shared_ptr<const TlsTrust> usual) const;
    /// The fix if a member refuses the tool with this error.
    [[nodiscard]] std::string hint(std::string_view error = {}) const;

private:
    [[nodiscard]] http::Endpoint attach(http::Endpoint conductor, const std::string& id, bool named) const;

    std::shared_ptr<const Live<http::OwnCredentials>> own_;
    std::shared_ptr<const TlsTrust> client_certificate_;  // with the authority; null without --client-cert
    std::string hint_;
    std::shared_ptr<const Live<http::OwnCredentials>> without_tls_;  // for `local_`; null if TLS works
    http::Url local_;
};

}  // namespace conductor::conductorctl
