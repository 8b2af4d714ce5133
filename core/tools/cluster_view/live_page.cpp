#include "core/tools/cluster_view/live_page.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/tools/cluster_view/status_page.hpp"

namespace conductor::cluster_view {

using namespace std::chrono_literals;

boost::asio::awaitable<std::string> LivePage::html() {
    const auto executor = co_await boost::asio::this_coro::executor;
    for (auto kept = reuse_or_claim(); kept; kept = reuse_or_claim()) {
        if (!kept->empty()) co_return std::move(*kept);
        boost::asio::steady_timer timer{executor, 50ms};
        co_await timer.async_wait(boost::asio::use_awaitable);
    }
    http::Client client;
    SurveyPlan plan{.contacts = contacts_, .timeout = 1s, .credentials = credentials_};
    const auto cluster = co_await survey_from_within(client, std::move(plan));
    const auto page =
        status_page(cluster, contacts_.front().id, std::chrono::system_clock::now().time_since_epoch() / 1ms);
    keep(page);
    co_return page;
}

std::optional<std::string> LivePage::reuse_or_claim() {
    const std::lock_guard lock{mutex_};
    const auto now = std::chrono::steady_clock::now();
    if (now < valid_until_) return page_;
    page_.clear();
    valid_until_ = now + 5s;  // longer than the four rounds of a survey
    return std::nullopt;
}

void LivePage::keep(const std::string& page) {
    const std::lock_guard lock{mutex_};
    page_ = page;
    valid_until_ = std::chrono::steady_clock::now() + 1s;
}

}  // namespace conductor::cluster_view
