#include "core/daemon/security/lock_files.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/config/load.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_path.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/tls/self_test.hpp"
#include "core/tools/diagnostics/exposed_files.hpp"

namespace conductor::daemon {

namespace {

constexpr std::array<std::string_view, 6> lock_options{"auth.file", "auth.mode", "tls.ca",
                                                       "tls.cert",  "tls.key",   "tls.mode"};

class LockReader {
public:
    explicit LockReader(const config::Resolved& values) : values_{values} {}

    Result<LockFiles, std::vector<std::string>> read() && {
        files_.values = values_;
        // First, so that a file which changes meanwhile is read again.
        files_.digests = read_lock_digests(values_);
        const auto& tls_mode = values_.text("tls.mode");
        if (tls_mode != "off") files_.tls.mode = tls_mode == "require" ? tls::Mode::require : tls::Mode::prefer;
        const auto& auth_mode = values_.text("auth.mode");
        if (auth_mode != "off")
            files_.auth.mode = auth_mode == "enforce" ? auth::Mode::enforce : auth::Mode::warn;
        read_certificates();
        read_credentials();
        if (!problems_.empty()) return std::move(problems_);
        for (const auto& file : diagnostics::exposed_files(values_))
            files_.warnings.push_back(subject(file.option) +
                                      "every user of this host has access to it; run chmod o= on it");
        return std::move(files_);
    }

private:
    [[nodiscard]] std::string subject(std::string_view option) const {
        return values_.origin(option) + " " + masked_path(values_.text(option)) + ": ";
    }

    [[nodiscard]] PemFile pem(std::string_view option) const {
        return {values_.text(option), values_.origin(option)};
    }

    void refuse(std::string_view mode, std::string problem) {
        (values_.text(mode) == "off" ? files_.warnings : problems_).push_back(std::move(problem));
    }

    /// Whether all `options` are set. They may all be absent if `mode` is `off`.
    bool complete(std::string_view mode, std::initializer_list<std::string_view> options) {
        std::vector<std::string> missing;
        for (const auto option : options)
            if (values_.text(option).empty()) missing.emplace_back(option);
        if (missing.empty()) return true;
        if (values_.text(mode) != "off")
            problems_.push_back(values_.origin(mode) + ": " + values_.text(mode) + " needs " +
                                text::join(missing));
        else if (missing.size() < options.size())
            files_.warnings.push_back(std::string{mode} + " cannot be turned on without " +
                                      text::join(missing));
        return false;
    }

    void read_certificates() {
        if (!complete("tls.mode", {"tls.ca", "tls.cert", "tls.key"})) return;
        const auto trust = TlsTrust::load(pem("tls.ca"), pem("tls.cert"), pem("tls.key"));
        if (!trust) return refuse("tls.mode", trust.error().text);
        for (const auto& note : (*trust)->skipped()) files_.warnings.push_back(note);
        if (const auto why = why_unfit(**trust); !why.empty())
            return refuse("tls.mode", subject("tls.cert") + why);
        if (files_.tls.mode != tls::Mode::off) files_.tls.trust = *trust;
    }

    // The other members would refuse such a certificate. Under `prefer` the cluster would still work, and the
    // fault would stop it at the step to `require`.
    [[nodiscard]] std::string why_unfit(const TlsTrust& trust) const {
        const auto own = trust.own().value_or(tls::Certificate{});
        const auto& id = values_.text("raft.server.id");
        if (own.name != id)
            return "the certificate names " + go_quote(own.name) + ", but " + values_.origin("raft.server.id") +
                   " is " + go_quote(id) +
                   "; write the id as the common name, or as the alternative name URI:conductord:" + id;
        if (!own.member)
            return "it is not a member's certificate: its extended key usage needs serverAuth and clientAuth";
        if (const auto why = trust.why_own_distrusted(); !why.empty())
            return "the CAs in " + values_.text("tls.ca") + " do not accept it: " + why;
        if (const auto why = tls::why_handshake_fails(trust); !why.empty())
            return "a handshake with it fails (" + why +
                   "); use keys of P-256, P-384, Ed25519 or RSA with at least 2048 bits, also for the "
                   "CAs, and a chain of less than 32 KiB";
        return {};
    }

    void read_credentials() {
        if (!complete("auth.mode", {"auth.file"})) return;
        const auto& path = values_.text("auth.file");
        const auto file = config::disk_files().read(path);
        if (!file) return refuse("auth.mode", subject("auth.file") + file.error().text);
        auto credentials = auth::read_credentials(file->text, path);
        if (!credentials) {
            for (const auto& error : credentials.error())
                refuse("auth.mode", values_.origin("auth.file") + " " + error);
            return;
        }
        // Also under `off`: the other members may already ask for this member's token.
        files_.auth.credentials = std::move(*credentials);
        for (const auto& line : files_.auth.credentials)
            if (line.token.starts_with('\'') && line.token.ends_with('\''))
                files_.warnings.push_back(subject("auth.file") + "the token of " + line.name +
                                          " is in quotes, which count as part of it; remove them");
        if (files_.auth.mode != auth::Mode::off) check_roles();
    }

    [[nodiscard]] bool has(auth::Role role) const {
        return std::ranges::count(files_.auth.credentials, role, &auth::Credential::role) > 0;
    }

    void check_roles() {
        const auto lacks = subject("auth.file") + "no line has the role ";
        // This member could be elected and would then refuse every commit.
        if (!has(auth::Role::node) && !has(auth::Role::admin))
            (files_.auth.mode == auth::Mode::enforce ? problems_ : files_.warnings)
                .push_back(lacks + "node, so auth.mode=enforce would refuse every block");
        else if (!has(auth::Role::node))
            files_.warnings.push_back(lacks +
                                      "node, so under auth.mode=enforce the node needs an operator's token");
        if (!has(auth::Role::admin))
            files_.warnings.push_back(lacks +
                                      "operator, so under auth.mode=enforce conductorctl can change nothing");
        if (files_.tls.mode == tls::Mode::off && !has(auth::Role::member))
            files_.warnings.push_back(
                lacks + "member and tls.mode is off, so under auth.mode=enforce the members refuse each other");
    }

    const config::Resolved& values_;
    LockFiles files_;
    std::vector<std::string> problems_;
};

}  // namespace

Result<LockFiles, std::vector<std::string>> read_lock_files(const config::Resolved& values) {
    return LockReader{values}.read();
}

LockDigests read_lock_digests(const config::Resolved& values) {
    LockDigests digests;
    for (const auto option : lock_options) {
        auto content = values.text(option);
        if (option.ends_with(".mode")) {
            if (!values.given(option)) content.clear();  // an explicit `off` also serves public addresses
        } else if (!content.empty()) {
            if (const auto file = config::disk_files().read(content)) content += '\n' + file->text;
        }
        digests.emplace(option, auth::digest_of(content));
    }
    return digests;
}

void log_warnings(const LockFiles& files) {
    for (const auto& warning : files.warnings)
        logging::warn("TLS or token authentication needs attention",
                      {{"err", warning}, {"event", "lock_warning"}});
}

bool is_lock_option(std::string_view name) {
    return std::ranges::find(lock_options, name) != lock_options.end();
}

}  // namespace conductor::daemon
