#include "core/daemon/security/locks.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "core/lib/auth/reader.hpp"
#include "core/lib/base/expiry.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr std::chrono::hours expiry_reminder{6};

bool is_near(std::optional<std::chrono::system_clock::time_point> expiry, std::chrono::seconds lifetime,
             decltype(expires_soon)* rule = expires_soon) {
    return expiry &&
           rule(std::chrono::floor<std::chrono::seconds>(*expiry - std::chrono::system_clock::now()), lifetime);
}

void show_expiry(metrics::Metrics& metrics, const char* certificate, const char* option,
                 std::optional<std::chrono::system_clock::time_point> expires, std::chrono::seconds lifetime) {
    const metrics::Labels labels{{"certificate", certificate}};
    if (!expires) {
        metrics.certificate_lifetime.set(labels, std::nullopt);
        return metrics.certificate_expiry.set(labels, std::nullopt);
    }
    metrics.certificate_lifetime.set(labels, lifetime);
    metrics.certificate_expiry.set(labels, expires->time_since_epoch());
    const auto left = *expires - std::chrono::system_clock::now();
    if (!is_near(expires, lifetime)) return;
    logging::warn(
        left.count() > 0 ? "a certificate expires soon: renew it" : "a certificate has expired: renew it",
        {{"option", option},
         {"days_left", std::chrono::floor<std::chrono::days>(left).count()},
         {"event", "certificate_expires"}});
}

void warn_if_lowered(const char* option, bool lowered, const LockFiles& before, const LockFiles& after) {
    if (!lowered) return;
    logging::warn("a reload has weakened TLS or token authentication", {{"option", option},
                                                                        {"old", before.values.text(option)},
                                                                        {"new", after.values.text(option)},
                                                                        {"event", "lock_lowered"}});
}

}  // namespace

std::vector<std::string> Locks::apply(LockFiles files, bool renewal) {
    std::vector<std::string> changed;
    for (const auto& [option, digest] : files.digests)
        if (files_.digests[option] != digest) changed.push_back(option);
    const bool first = applied_ == Instant{};
    warn_if_lowered("tls.mode", files.tls.mode < files_.tls.mode, files_, files);
    warn_if_lowered("auth.mode", files.auth.mode < files_.auth.mode, files_, files);
    files_ = std::move(files);
    if (!renewal) applied_ = now();
    // The own credentials come last: this member's status page presents them to its own port.
    tls_->set(files_.tls);
    auth_->set(files_.auth);
    own_->set({.tls = files_.tls,
               .token = auth::first_token(files_.auth.credentials, auth::Role::member),
               .logs_fallback = true});

    const auto& tls_mode = files_.values.text("tls.mode");
    const auto& auth_mode = files_.values.text("auth.mode");
    metrics_.lock_mode.replace({{{{"option", "tls.mode"}, {"mode", tls_mode}}, 1},
                                {{{"option", "auth.mode"}, {"mode", auth_mode}}, 1}});
    if (first ? tls_mode != "off" || auth_mode != "off" : !changed.empty())
        logging::info("certificates and credentials applied", {{"tls_mode", tls_mode},
                                                               {"auth_mode", auth_mode},
                                                               {"credentials", files_.auth.credentials.size()},
                                                               {"event", "locks_applied"}});
    log_warnings(files_);
    watch_expiry();
    return changed;
}

void Locks::fill(report::Report& report) const {
    report.readers = auth::accepted_readers(files_.auth);
    report.tls.mode = report::ReportedTlsMode{files_.values.text("tls.mode")};
    const auto& trust = files_.tls.trust;
    if (!trust) return;
    report.tls.hosts = trust->own_hosts();
    const auto left = first_expiry_ - std::chrono::system_clock::now();
    report.tls.left_ms = std::chrono::floor<std::chrono::milliseconds>(left).count();
    const auto own = trust->own();
    const auto either = [&](decltype(expires_soon)* rule) {
        return (own && is_near(own->expires, own->lifetime, rule)) ||
               is_near(trust->authority_expires(), trust->authority_lifetime(), rule);
    };
    report.tls.expires_soon = either(expires_soon);
    report.tls.expires_very_soon = either(expires_very_soon);
}

void Locks::watch_expiry() {
    const auto& trust = files_.tls.trust;
    const auto own = trust ? trust->own() : std::nullopt;
    if (own) first_expiry_ = std::min(own->expires, trust->authority_expires().value_or(own->expires));
    const auto lifetime = own ? own->lifetime : std::chrono::seconds{};
    show_expiry(metrics_, "member", "tls.cert", own ? std::optional{own->expires} : std::nullopt, lifetime);
    show_expiry(metrics_, "authority", "tls.ca", trust ? trust->authority_expires() : std::nullopt,
                trust ? trust->authority_lifetime() : lifetime);
    reminder_.expires_after(
        own ? std::clamp<std::chrono::seconds>(lifetime / 10, std::chrono::minutes{1}, expiry_reminder)
            : expiry_reminder);
    reminder_.async_wait([this](const auto& error) {
        if (!error) watch_expiry();
    });
}

}  // namespace conductor::daemon
