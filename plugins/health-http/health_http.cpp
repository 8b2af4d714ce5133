// Checks an HTTP health endpoint, so that leadership can depend on any service that has one.
#include <conductor/cpp/health_check.hpp>

#include <algorithm>
#include <vector>

using conductor::Finding;

/// Unhealthy if there is no response, the status is unexpected, or the body lacks the configured text.
class Http final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"io.conductord.http", "HTTP page", CONDUCTOR_VERSION,
                                            "An HTTP page answers with the right status and text"};
    static constexpr std::array options{
        conductor::required(conductor::option_endpoint("endpoint", nullptr, "the endpoint to query")),
        conductor::live(
            conductor::option_string("path", "", "appended to the endpoint's URL; begins with / or ?")),
        conductor::live(
            conductor::option_string("body", "", "JSON to send in a POST; without it the check sends a GET")),
        conductor::live(conductor::list_of(
            conductor::option_integer("healthy", "200", 100, 599, "status codes that mean healthy"))),
        conductor::live(conductor::list_of(conductor::option_integer(
            "degraded", nullptr, 100, 599, "status codes that mean degraded, which can move leadership"))),
        conductor::live(conductor::option_string("contains", "", "text that the body must contain"))};
    static constexpr std::array<const char*, 5> reasons{"http.down", "http.status", "http.body",
                                                        "http.degraded", nullptr};
    static constexpr std::array metrics{conductor::gauge("status", "HTTP status of the last answer")};

    explicit Http(conductor::Host host)
        : host_{host},
          endpoint_{host.string("endpoint")},
          path_{host.string("path")},
          body_{host.string("body")},
          healthy_{host.integers("healthy")},
          degraded_{host.integers("degraded")},
          contains_{host.string("contains")} {
        if (!path_.empty() && path_.front() != '/' && path_.front() != '?')
            throw conductor::Failure(CONDUCTOR_BAD_CONFIG, "path: begins neither with / nor with ?");
    }

    Finding judge(const conductor_call& call) override {
        const auto page =
            body_.empty() ? host_.get(call, endpoint_, path_) : host_.post(call, endpoint_, path_, body_);
        if (page.status == CONDUCTOR_TRUNCATED || page.status == CONDUCTOR_BAD_CONFIG)
            throw conductor::Failure(page.status, page.why);
        if (!page.ok()) return Finding::unhealthy("http.down", page.why);
        host_.gauge("status", page.http_status);
        const bool good = is_listed(healthy_, page.http_status);
        if (!good && !is_listed(degraded_, page.http_status))
            return Finding::unhealthy("http.status", "status " + std::to_string(page.http_status));
        if (page.body.find(contains_) == std::string::npos)
            return Finding::unhealthy("http.body", "the response does not contain \"" + contains_ + "\"");
        if (good) return Finding::healthy();
        return Finding::degraded("http.degraded", "status " + std::to_string(page.http_status));
    }

private:
    static bool is_listed(const std::vector<std::int64_t>& all, std::int64_t code) {
        return std::find(all.begin(), all.end(), code) != all.end();
    }

    conductor::Host host_;
    std::string endpoint_;
    std::string path_;
    std::string body_;
    std::vector<std::int64_t> healthy_;
    std::vector<std::int64_t> degraded_;
    std::string contains_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(Http)
