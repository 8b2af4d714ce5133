// The JSON writer, the JSON view and the text helpers.
#include <catch2/catch.hpp>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

using namespace conductor;

TEST_CASE("the JSON writer keeps the order of members and encodes each type", "[base][json]") {
    json::Object object;
    CHECK(object.text() == "{}");
    object.add("z", "<\n").add("flag", true).add("none", std::optional<int>{}).add("n", UINT64_MAX);
    object.add("list", std::vector{-1, 2}).add("\"", json::Array{}.add(nullptr).raw("1.50"));
    CHECK(
        object.text() ==
        R"({"z":"\u003c\n","flag":true,"none":null,"n":18446744073709551615,"list":[-1,2],"\"":[null,1.50]})");
}

TEST_CASE("a JSON view reads nested values and yields nothing for a missing one", "[base][json]") {
    const auto view = json::View::parse(R"( {"a":{"n":1,"N":"0x1f"},"list":[-2,"\u0041",false],"nil":null} )");
    CHECK(view["a"]["n"].u64() == 31U);
    CHECK(view.members().at(1).first == "list");
    const auto list = view["list"].elements();
    REQUIRE(list.size() == 3);
    CHECK(list[0].i64() == -2);
    CHECK(list[1].string() == "A");
    CHECK(list[2].boolean() == false);
    CHECK(view["nil"].exists());
    CHECK_FALSE(view["list"]["x"]["y"].exists());
    CHECK(view["a"].elements().empty());
    for (const auto* invalid : {"", "{", "{} x"}) CHECK_FALSE(json::View::parse(invalid).exists());
    for (const auto* other : {"", "-1", "1.5", "18446744073709551616", R"("0x")", R"("12")"})
        CHECK_FALSE(json::View::parse(other).u64());
}

TEST_CASE("the text helpers handle empty parts and reject partial numbers", "[base][text]") {
    CHECK(text::join(text::split(",a,,b,", ','), "|") == "|a||b|");
    CHECK(text::split("", ',').empty());
    CHECK(text::trim(" \ta b\r\n") == "a b");
    CHECK(text::trim("  ").empty());
    CHECK(text::lower("AZ@[\xC4") == "az@[\xC4");
    CHECK(text::to_integer<int>("fF", 16) == 255);
    for (const auto* invalid : {"", "+1", " 1", "1x", "65536"})
        CHECK_FALSE(text::to_integer<std::uint16_t>(invalid));
}
