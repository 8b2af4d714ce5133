// Reads arbitrary bytes as a URL, and as the password of a URL. Validation, masking and the client must agree
// on the host, and the password must reach nothing but the `Authorization` field. No message may show a secret
// of the path or the query either.
#include "core/lib/http/url.hpp"

#include "core/config/addresses.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/url_secrets.hpp"

using namespace conductor;

namespace {

Result<http::Url, ErrorText> as_client(const std::string& url) {
    return http::is_tls_url(url) ? http::read_tls_url(url) : http::read_url(url);
}

void check_agreement(const std::string& url) {
    const auto used = as_client(url);
    if (config::url_error(url).empty()) CONDUCTOR_CHECK(used.has_value());
    if (!used) return;
    if (masked_url(url).ends_with("//xxxxx")) return;  // the host could be a part of a secret
    const auto logged = as_client(masked_url(url));
    CONDUCTOR_CHECK(logged.has_value());
    CONDUCTOR_CHECK(logged->place() == used->place());
}

// The mark stands at both ends of the password. It consists of digits, so that it can pass for a port.
void check_password(const std::string& middle) {
    const std::string mark = "4711";
    const auto url = "http://user:" + mark + middle + mark + "@node:8545/rpc";
    const auto hides = [&](const std::string& text) { return text.find(mark) == std::string::npos; };
    check_agreement(url);
    CONDUCTOR_CHECK(hides(masked_url(url)));
    CONDUCTOR_CHECK(hides(config::url_error(url)));
    // In a list, a second `://` begins the next URL.
    if (middle.find("://") == std::string::npos)
        CONDUCTOR_CHECK(hides(masked_urls("a=" + url + ",b=http://h")));
    const auto used = as_client(url);
    if (!used) {
        CONDUCTOR_CHECK(hides(used.error().text));
        return;
    }
    CONDUCTOR_CHECK(used->place() == "node:8545");
    CONDUCTOR_CHECK(used->target == "/rpc");
}

void check_target(const std::string& middle) {
    const std::string mark = "4711Key";
    const auto secret = text::concat(mark, middle, mark);
    const auto hides = [&](const std::string& text) { return text.find(mark) == std::string::npos; };
    // An `@` makes all before it a user name, if a colon precedes it.
    if (middle.find('@') != std::string::npos) return;
    for (const auto* begin :
         {"http://node:8545/v2/", "http://node?key=", "http:/node/", "node:1/", "http://node:0?"}) {
        const auto url = begin + secret;
        CONDUCTOR_CHECK(hides(masked_url(url)));
        CONDUCTOR_CHECK(hides(config::url_error(url)));
        const auto peer = config::parse_peer("a=" + url);
        CONDUCTOR_CHECK(hides(peer.error().text));
        if (middle.find("://") == std::string::npos) CONDUCTOR_CHECK(hides(masked_urls("a=http://h,b=" + url)));
        const auto used = as_client(url);
        CONDUCTOR_CHECK(
            hides(used ? http::without_secrets("Cannot POST " + used->target, *used) : used.error().text));
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string input(data, data + size);
    check_agreement(input);
    check_password(input);
    check_target(input);
    return 0;
}
