// Cursors must be able to traverse every accepted value. Each part must be valid JSON and point into the input.
#include <string>
#include <vector>

#include "core/lib/base/check.hpp"
#include "core/lib/base/json_scan.hpp"

using namespace conductor;

namespace {

void check_string(std::string_view token) {
    const auto text = json::unescape(token);
    CONDUCTOR_CHECK(text.size() <= 3 * token.size());
    (void)json::key_matches(token, "skStateRoot");
    bool ascii = true;
    for (const char c : text) ascii = ascii && static_cast<unsigned char>(c) < 0x80;
    if (ascii) CONDUCTOR_CHECK(json::key_matches(token, text));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string text{data, data + size};
    const auto value = json::first_value(text);
    if (!value) {
        CONDUCTOR_CHECK(value.error().offset <= text.size());
        return 0;
    }
    // Breadth first, so that the harness needs no recursion. The children of each value are checked again.
    std::vector<json::RawValue> open{*value};
    for (std::size_t i = 0; i < open.size() && i < 2000; ++i) {
        const auto current = open[i];
        CONDUCTOR_CHECK(current.raw.data() >= text.data() &&
                        current.raw.data() + current.raw.size() <= text.data() + text.size());
        const auto again = json::first_value(current.raw);
        CONDUCTOR_CHECK(again);
        CONDUCTOR_CHECK(*again == current);
        if (current.kind == json::Kind::string) check_string(current.raw);
        if (current.kind == json::Kind::array) {
            json::ElementCursor elements{current};
            while (const auto element = elements.next()) open.push_back(*element);
        }
        if (current.kind == json::Kind::object) {
            json::MemberCursor members{current};
            while (const auto member = members.next()) {
                check_string(member->key);
                open.push_back(member->value);
            }
        }
    }
    return 0;
}
