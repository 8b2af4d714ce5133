// Serves the status page from a survey of the cluster. One survey runs at a time, and its page is reused for
// 1 s, so the number of readers does not change the load on the members. Any thread.
#pragma once

#include <chrono>
#include <mutex>

#include "core/lib/auth/reader.hpp"
#include "core/tools/cluster_view/survey.hpp"

namespace conductor::cluster_view {

class LivePage {
public:
    /// The first contact is the member that serves the page. For `credentials` see SurveyPlan.
    explicit LivePage(std::vector<Contact> contacts,
                      std::shared_ptr<const Live<http::OwnCredentials>> credentials = {})
        : contacts_{std::move(contacts)}, credentials_{std::move(credentials)} {}

    boost::asio::awaitable<std::string> html(auth::Reader reader);

private:
    using Time = std::chrono::steady_clock::time_point;

    /// The page if the survey is fresh; an empty text if another request is making it; nothing if the caller
    /// must.
    [[nodiscard]] std::optional<std::string> reuse_or_claim(const auth::Reader& reader);
    std::string keep(Cluster cluster, const auth::Reader& reader);
    /// The caller holds the mutex.
    const std::string& page_for(const auth::Reader& reader);

    const std::vector<Contact> contacts_;
    const std::shared_ptr<const Live<http::OwnCredentials>> credentials_;
    std::mutex mutex_;
    std::optional<Cluster> cluster_;
    std::int64_t surveyed_ms_{0};
    std::map<std::vector<std::string>, std::string> pages_;  ///< by the members that refuse their readers
    Time valid_until_;  ///< of the survey, or of the claim to make it, since that request may be cancelled
};

}  // namespace conductor::cluster_view
