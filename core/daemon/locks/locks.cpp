#include "core/daemon/locks/locks.hpp"

#include <chrono>
#include <optional>
#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr std::chrono::days expiry_notice{30};
constexpr std::chrono::hours expiry_reminder{6};

void show_expiry(metrics::Metrics& metrics, const char* certificate, const char* option,
                 std::optional<std::chrono::system_clock::time_point> expires) {
    const metrics::Labels labels{{"certificate", certificate}};
    if (!expires) return metrics.certificate_expiry.set(labels, std::nullopt);
    metrics.certificate_expiry.set(labels, expires->time_since_epoch());
    const auto left = *expires - std::chrono::system_clock::now();
    if (left >= expiry_notice) return;
    logging::warn(left.count() > 0 ? "a certificate expires soon: renew it and reload"
                                   : "a certificate has expired: renew it and reload",
                  {{"option", option},
                   {"days_left", std::chrono::floor<std::chrono::days>(left).count()},
                   {"event", "certificate_expires"}});
}

}  // namespace

std::vector<std::string> Locks::apply(LockFiles files) {
    std::vector<std::string> changed;
    for (const auto& [option, digest] : files.digests)
        if (files_.digests[option] != digest) changed.push_back(option);
    const bool first = applied_ == Instant{};
    files_ = std::move(files);
    applied_ = now();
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

void Locks::watch_expiry() {
    const auto& trust = files_.tls.trust;
    const auto own = trust ? trust->own() : std::nullopt;
    show_expiry(metrics_, "member", "tls.cert", own ? std::optional{own->expires} : std::nullopt);
    show_expiry(metrics_, "authority", "tls.ca", trust ? trust->authority_expires() : std::nullopt);
    reminder_.expires_after(expiry_reminder);
    reminder_.async_wait([this](const auto& error) {
        if (!error) watch_expiry();
    });
}

}  // namespace conductor::daemon
