// Reads arbitrary bytes as `auth.file`, and as an Authorization field. Every accepted token must work in a URL
// and in a header, and nothing else may give a role.
#include <algorithm>

#include "core/lib/auth/identity.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/http/url.hpp"

using namespace conductor;

namespace {

bool is_one_line(const std::string& text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

void check_file(const std::string& text) {
    const auto file = auth::read_credentials(text, "f");
    if (!file) {
        const auto errors = file.error();
        CONDUCTOR_CHECK(!errors.empty());
        for (const auto& error : errors)
            CONDUCTOR_CHECK(error.starts_with("f:") && error.size() < 200 && is_one_line(error));
        return;
    }
    for (const auto& line : *file) {
        const auto url = http::read_url("http://user:" + line.token + "@host:1/");
        CONDUCTOR_CHECK(url.has_value() && url->place() == "host:1");
        for (const auto& field : {url->authorization, "Bearer " + line.token}) {
            const auto caller = auth::identify(*file, {field});
            CONDUCTOR_CHECK(caller.name == line.name && caller.roles == auth::Roles{line.role});
        }
    }
}

// The mark stands for a token, wherever the input leaves it.
void check_errors_hide(const std::string& before) {
    const std::string mark = "Zq7Zq7Zq7Zq7Zq7Zq7";
    const auto file = auth::read_credentials(before + mark, "f");
    if (file) return;
    for (const auto& error : file.error()) CONDUCTOR_CHECK(error.find("Zq7") == std::string::npos);
}

void check_field(const std::string& field) {
    static const auto file = *auth::read_credentials("alice operator 0123456789abcdef", "f");
    const auto caller = auth::identify(file, {field});
    CONDUCTOR_CHECK(caller.roles.empty() == (auth::token_of(field) != "0123456789abcdef"));
    CONDUCTOR_CHECK(caller.roles.empty() != caller.fault.empty());
    for (const bool member : {false, true}) {
        const auto holder = auth::identify(file, {"", field, member});
        CONDUCTOR_CHECK(holder.roles.has(auth::Role::admin) == (!member && field == "alice"));
        CONDUCTOR_CHECK(is_one_line(auth::refusal_text(holder, "m", auth::Role::node)));
    }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string input(data, data + size);
    check_file(input);
    check_errors_hide(input);
    check_field(input);
    return 0;
}
