// Serves the status page from a survey of the cluster. One survey runs at a time, and its page is reused for
// 1 s, so the number of readers does not change the load on the members. Any thread.
#pragma once

#include <chrono>
#include <mutex>

#include "core/tools/cluster_view/survey.hpp"

namespace conductor::cluster_view {

class LivePage {
public:
    /// The first contact is the member that serves the page. For `credentials` see SurveyPlan.
    explicit LivePage(std::vector<Contact> contacts,
                      std::shared_ptr<const Live<http::OwnCredentials>> credentials = {})
        : contacts_{std::move(contacts)}, credentials_{std::move(credentials)} {}

    boost::asio::awaitable<std::string> html();

private:
    using Time = std::chrono::steady_clock::time_point;

    /// The page if it is fresh; an empty text if another request is making it; nothing if the caller must.
    [[nodiscard]] std::optional<std::string> reuse_or_claim();
    void keep(const std::string& page);

    const std::vector<Contact> contacts_;
    const std::shared_ptr<const Live<http::OwnCredentials>> credentials_;
    std::mutex mutex_;
    std::string page_;
    Time valid_until_;  ///< of the page, or of the claim to make it, since that request may be cancelled
};

}  // namespace conductor::cluster_view
