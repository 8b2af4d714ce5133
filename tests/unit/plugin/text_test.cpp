#include "core/plugin/common/text.hpp"

#include <catch2/catch.hpp>
#include <vector>

#include "core/config/tables.hpp"

using namespace conductor::plugin;

namespace {
std::int32_t append(const conductor_sink& sink, std::string_view text) {
    return sink.append(sink.self, as_slice(text));
}
}  // namespace

TEST_CASE("after a truncation every append reports it", "[plugin][text]") {
    BoundedText text{8};
    const auto sink = text.sink();

    CHECK(append(sink, "12345678") == 1);
    CHECK(append(sink, "9") == 0);
    CHECK(append(sink, "") == 0);
    CHECK(text.cut());
    CHECK(text.text() == "12345678");
}

TEST_CASE("a bounded text is cut between characters, never inside one", "[plugin][text]") {
    BoundedText text{4};
    CHECK(append(text.sink(), "ab€") == 0);  // the sign has three bytes
    CHECK(text.text() == "ab");
}

TEST_CASE("an empty slice may have a null pointer", "[plugin][text]") {
    BoundedText text{4};
    const auto sink = text.sink();
    CHECK(sink.append(sink.self, {nullptr, 0}) == 1);
}

TEST_CASE("malformed UTF-8 and control characters never reach a log", "[plugin][text]") {
    CHECK(sanitize_text("plain ü €") == "plain ü €");
    CHECK(sanitize_text("a\xff") == "a\xef\xbf\xbd");
    CHECK(sanitize_text("\xc3(") == "\xef\xbf\xbd(");
    CHECK(sanitize_text("line\nnext\x7f") == "line next ");
    CHECK(sanitize_text("a\xc2\x9b"
                        "31m") == "a 31m");                                          // a terminal escape
    CHECK(sanitize_text("\xed\xa0\x80") == "\xef\xbf\xbd\xef\xbf\xbd\xef\xbf\xbd");  // a surrogate
    CHECK(sanitize_text("\xc0\xaf") == "\xef\xbf\xbd\xef\xbf\xbd");                  // overlong
    CHECK(sanitize_text("\xf0\x9f\x98\x80") == "\xf0\x9f\x98\x80");
    CHECK(sanitize_text("\xf0\x9f") == "\xef\xbf\xbd\xef\xbf\xbd");
}

TEST_CASE("every occurrence of a secret is masked", "[plugin][text]") {
    const std::vector<std::string> secrets{"hunter2", ""};
    CHECK(sanitize_text("hunter2 and hunter2!", secrets) == "*** and ***!");
    const std::vector<std::string> binary{
        "a\tb\xff"
        "c"};
    CHECK(sanitize_text("it is a\tb\xff"
                        "c.",
                        binary) == "it is ***.");
    const std::vector<std::string> nested{"abc", "abcdef"};
    CHECK(sanitize_text("abcdef abc", nested) == "*** ***");
}

TEST_CASE("a secret is masked in the encodings of HTTP clients and of JSON", "[plugin][text]") {
    const std::vector<std::string> secrets{"k+y/ü 5%\"<&=😀"};
    for (const std::string written : {
             "k%2By%2F%C3%BC+5%25%22%3C%26%3D%F0%9F%98%80",      // Go's url.QueryEscape
             "k+y/%c3%bc%205%%22%3c&=%f0%9f%98%80",              // as few escapes as a query needs
             "k%252By%252F%25C3%25BC%25205%2525%2522%253C&=😀",  // a URL within a URL
             R"(k+y/ü 5%\"\u003c\u0026=😀)",                     // Go's encoding/json
             R"(k+y\/\u00FC 5%\"<&=\ud83d\ude00)",               // JSON in ASCII
         })
        CHECK(sanitize_text("?key=" + written + "&next", secrets) == "?key=***&next");
    CHECK(sanitize_text("?key=k%2By%2F%C3%B", secrets) == "?key=***");
    CHECK(sanitize_text("100% of k%2B, or \\u", secrets) == "100% of k%2B, or \\u");

    const std::vector<std::string> password{"hunter2-hunter2"};
    CHECK(sanitize_text("Basic YWI6aHVudGVyMi1odW50ZXIy.", password) == "Basic YWI6***.");  // ab:
    CHECK(sanitize_text("Basic YTpodW50ZXIyLWh1bnRlcjI=", password) == "Basic YTp***I=");   // a:
    CHECK(sanitize_text("Basic Omh1bnRlcjItaHVudGVyMg==", password) == "Basic Om***g==");   // no user
}

TEST_CASE("a truncated secret at the end of a text is masked", "[plugin][text]") {
    const std::vector<std::string> secrets{"hunter2-hunter2"};
    CHECK(sanitize_text("token hunter2-hun", secrets) == "token ***");
    CHECK(sanitize_text("token hunter2-hunter", secrets) == "token ***");
    CHECK(sanitize_text("a hun", secrets) == "a hun");  // three bytes are not masked
    CHECK(sanitize_text("hunter2-hunt goes on", secrets) == "hunter2-hunt goes on");
}

TEST_CASE("a slug has small letters, digits, dots, dashes and underscores", "[plugin][text]") {
    CHECK(is_slug("disk.low-2_x"));
    CHECK_FALSE(is_slug(""));
    CHECK_FALSE(is_slug("Disk"));
    CHECK_FALSE(is_slug("a b"));
    CHECK_FALSE(is_slug(std::string(65, 'a')));
}

TEST_CASE("a similar name is suggested", "[plugin][text]") {
    const std::vector<std::string> names{"path", "min_free"};
    CHECK(conductor::config::suggestion("minfree", names) == "; did you mean \"min_free\"?");
    CHECK(conductor::config::suggestion("colour", names).empty());
}
