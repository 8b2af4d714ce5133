#include "core/tools/cluster_view/live_page.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/tools/cluster_view/disclosure.hpp"
#include "core/tools/cluster_view/status_page.hpp"

namespace conductor::cluster_view {

using namespace std::chrono_literals;

boost::asio::awaitable<std::string> LivePage::html(auth::Reader reader) {
    const auto executor = co_await boost::asio::this_coro::executor;
    for (auto kept = reuse_or_claim(reader); kept; kept = reuse_or_claim(reader)) {
        if (!kept->empty()) co_return std::move(*kept);
        boost::asio::steady_timer timer{executor, 50ms};
        co_await timer.async_wait(boost::asio::use_awaitable);
    }
    http::Client client;
    SurveyPlan plan{.contacts = contacts_, .timeout = 1s, .credentials = credentials_};
    auto cluster = co_await survey_from_within(client, std::move(plan));
    co_return keep(std::move(cluster), reader);
}

std::optional<std::string> LivePage::reuse_or_claim(const auth::Reader& reader) {
    const std::lock_guard lock{mutex_};
    const auto now = std::chrono::steady_clock::now();
    if (now < valid_until_) return cluster_ ? page_for(reader) : "";
    cluster_.reset();
    valid_until_ = now + 5s;  // longer than the four rounds of a survey
    return std::nullopt;
}

std::string LivePage::keep(Cluster cluster, const auth::Reader& reader) {
    const std::lock_guard lock{mutex_};
    cluster_ = std::move(cluster);
    surveyed_ms_ = std::chrono::system_clock::now().time_since_epoch() / 1ms;
    pages_.clear();
    valid_until_ = std::chrono::steady_clock::now() + 1s;
    return page_for(reader);
}

const std::string& LivePage::page_for(const auth::Reader& reader) {
    const auto& self = contacts_.front().id;
    const auto hidden = refusing(reader, *cluster_, self);
    auto& page = pages_[hidden];
    if (page.empty()) page = status_page(without_reports_of(hidden, *cluster_), self, surveyed_ms_);
    return page;
}

}  // namespace conductor::cluster_view
