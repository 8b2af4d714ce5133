// The certificates, credentials and modes that are in effect
// (docs/design/process.md#tls-and-token-authentication). The ports and the calls to other members share these
// values, so one apply() reaches them all. Core thread; the shared values may be used on any thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <string>
#include <vector>

#include "core/conductor/metrics/metrics.hpp"
#include "core/conductor/report/report.hpp"
#include "core/daemon/security/lock_files.hpp"
#include "core/lib/auth/caller_book.hpp"
#include "core/lib/http/member_access.hpp"

namespace conductor::daemon {

class Locks {
public:
    /// Both modes are `off` until the first apply().
    Locks(boost::asio::io_context& core, metrics::Metrics& metrics) : metrics_{metrics}, reminder_{core} {}

    /// Returns the options whose value or file has changed. A `renewal` keeps the record of callers.
    std::vector<std::string> apply(LockFiles files, bool renewal = false);
    /// Sets the mode and the facts about the certificate.
    void fill(report::Report& report) const;

    [[nodiscard]] tls::LivePolicy tls() const { return tls_; }
    [[nodiscard]] auth::LivePolicy auth() const { return auth_; }
    [[nodiscard]] std::shared_ptr<const Live<http::OwnCredentials>> credentials() const { return own_; }
    [[nodiscard]] const std::shared_ptr<auth::CallerBook>& callers() const { return callers_; }
    [[nodiscard]] const LockFiles& files() const { return files_; }
    /// The time of the start or of the last reload.
    [[nodiscard]] Instant applied() const { return applied_; }

private:
    void watch_expiry();

    metrics::Metrics& metrics_;
    boost::asio::steady_timer reminder_;
    LockFiles files_;
    Instant applied_{};
    std::chrono::system_clock::time_point first_expiry_{};
    std::shared_ptr<Live<tls::Policy>> tls_{std::make_shared<Live<tls::Policy>>()};
    std::shared_ptr<Live<auth::Policy>> auth_{std::make_shared<Live<auth::Policy>>()};
    std::shared_ptr<Live<http::OwnCredentials>> own_{std::make_shared<Live<http::OwnCredentials>>()};
    std::shared_ptr<auth::CallerBook> callers_{std::make_shared<auth::CallerBook>()};
};

}  // namespace conductor::daemon
