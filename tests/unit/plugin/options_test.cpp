#include "core/plugin/loading/options.hpp"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <limits>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

const Descriptor& sample() {
    static const auto loaded = PluginHostFixture::load_plugin("sample", "org.example.sample");
    return *loaded.descriptor;
}

const Place table_place{"conductord.toml", 10, 1};
const Place value_place{"conductord.toml", 12, 51};

using Checked = conductor::Result<OptionValues, std::vector<std::string>>;
Checked check(const std::vector<TomlEntry>& raw) {
    return check_options("health \"data-disk\"", table_place, sample(), raw, {"node", "execution"});
}
template <class T>
TomlEntry option(const std::string& key, T value) {
    return {key, {"conductord.toml", 12, 13}, {value_place, std::move(value)}};
}
template <class T>
std::string error_for(const std::string& key, T value) {
    const auto checked = check({option(key, std::move(value))});
    REQUIRE_FALSE(checked);
    REQUIRE(checked.error().size() == 1);
    return checked.error().front();
}
std::int64_t integer(const OptionValues& values, const std::string& key) {
    return std::get<std::int64_t>(values.values.at(key).at(0));
}

}  // namespace

TEST_CASE("a missing option gets its default", "[plugin][options]") {
    const auto checked = check({});
    REQUIRE(checked);
    CHECK(integer(*checked, "min") == 1);
    CHECK(integer(*checked, "time_limit") == 5'000'000'000);
    CHECK(integer(*checked, "min_free") == 53'687'091'200);
    CHECK(integer(*checked, "strict") == 0);
    CHECK(std::get<double>(checked->values.at("share").at(0)) == Approx(0.5));
    CHECK(std::get<std::string>(checked->values.at("colour").at(0)) == "red");
    CHECK(checked->values.count("paths") == 0);
    CHECK(checked->values.count("token") == 0);
}

TEST_CASE("values of every type are converted, durations to nanoseconds and sizes to bytes",
          "[plugin][options]") {
    const auto list = raw_list<std::string>("paths", {"/a", "/b"});
    const auto checked =
        check({option("min", std::int64_t{7}), option("time_limit", std::string{"90s"}),
               option("min_free", std::int64_t{4096}), option("share", std::int64_t{2}), option("strict", true),
               option("colour", std::string{"blue"}), option("node", std::string{"execution"}), list});
    REQUIRE(checked);
    CHECK(integer(*checked, "min") == 7);
    CHECK(integer(*checked, "time_limit") == 90'000'000'000);
    CHECK(integer(*checked, "min_free") == 4096);
    CHECK(integer(*checked, "strict") == 1);
    CHECK(std::get<double>(checked->values.at("share").at(0)) == Approx(2));
    CHECK(checked->values.at("paths").size() == 2);
}

TEST_CASE("the error for a wrong value has position, instance, option and expected form", "[plugin][options]") {
    CHECK(error_for("min_free", std::string{"50 gigs"}) ==
          "conductord.toml:12:51: health \"data-disk\": min_free: \"50 gigs\" is not a size; write a number "
          "with B, "
          "KiB, MiB, GiB or TiB");
    CHECK(error_for("min", std::int64_t{5000})
              .ends_with("min: 5000 is out of range; it must lie between 0 and 1000"));
    CHECK(error_for("min", std::string{"x"}).ends_with("min: \"x\" is not a whole number"));
    CHECK(error_for("time_limit", std::int64_t{5}).find("time_limit: 5 is not a duration; write") !=
          std::string::npos);
    CHECK(error_for("time_limit", std::string{"2h"}).ends_with("it must lie between 0s and 3600s"));
    CHECK(error_for("strict", std::string{"yes"}).ends_with("strict: \"yes\" is neither true nor false"));
    CHECK(error_for("share", std::string{"half"}).ends_with("share: \"half\" is not a number"));
    CHECK(error_for("colour", std::string{"gren"})
              .ends_with("colour: \"gren\" is not a valid choice; did you mean \"green\"? choose from: red, "
                         "green, blue"));
    CHECK(error_for("node", std::string{"nod"})
              .ends_with(
                  "node: \"nod\" is not an endpoint; did you mean \"node\"? choose from: node, execution"));
    CHECK(error_for("mode", std::int64_t{1}).ends_with("mode: 1 is not text; write it in quotes"));
    CHECK(error_for("paths", std::string{"/a"}).ends_with("paths: takes a list; write [ … ]"));
}

TEST_CASE("the error for an unknown option suggests a name and lists all options", "[plugin][options]") {
    const auto why = error_for("mni", std::int64_t{1});
    CHECK(why.starts_with(
        "conductord.toml:12:13: health \"data-disk\": unknown option \"mni\"; did you mean \"min\"? "
        "it accepts: mode, release, node, min"));
}

TEST_CASE("all problems are reported at once", "[plugin][options]") {
    const auto checked = check({option("min", std::int64_t{-1}), option("colour", std::string{"mauve"}),
                                option("nonsense", true), option("min", std::int64_t{1})});
    REQUIRE_FALSE(checked);
    CHECK(checked.error().size() == 5);  // the duplicate key is reported at both positions
}

TEST_CASE("the error for a missing required option includes its description", "[plugin][options]") {
    Descriptor descriptor;
    OptionSpec spec;
    spec.key = "path";
    spec.summary = "any path on the file system";
    spec.required = true;
    descriptor.options.push_back(spec);
    const auto checked = check_options("health \"data-disk\"", table_place, descriptor, {}, {});
    REQUIRE_FALSE(checked);
    CHECK(
        checked.error().front() ==
        "conductord.toml:10:1: health \"data-disk\": option \"path\" is required: any path on the file system");
}

TEST_CASE("a required list must not be empty", "[plugin][options]") {
    Descriptor descriptor;
    OptionSpec spec;
    spec.key = "paths";
    spec.summary = "any path on each file system";
    spec.required = spec.list = true;
    descriptor.options.push_back(spec);
    const TomlEntry nothing{"paths", value_place, {value_place, conductor::config::TomlArray{}}};
    const auto checked = check_options("health \"data-disk\"", table_place, descriptor, {nothing}, {});
    REQUIRE_FALSE(checked);
    CHECK(checked.error().front() ==
          "conductord.toml:12:51: health \"data-disk\": paths: is required and needs at least one value: "
          "any path on each file system");
}

TEST_CASE("bounds also apply to reals and secrets, and reals must be finite", "[plugin][options]") {
    Descriptor descriptor;
    OptionSpec share;
    share.key = "share";
    share.type = OptionType::real;
    share.min = 0;
    share.max = 1;
    OptionSpec token;
    token.key = "token";
    token.secret = true;
    token.min = 8;
    token.max = 64;
    descriptor.options = {share, token};
    const auto why = [&](const TomlEntry& raw) {
        const auto checked = check_options("health \"x\"", table_place, descriptor, {raw}, {});
        return checked ? std::string{"accepted"} : checked.error().front();
    };
    CHECK(why(option("share", 0.5)) == "accepted");
    CHECK(why(option("share", std::int64_t{1})) == "accepted");
    CHECK(why(option("share", 1.5)).ends_with("share: 1.5 is out of range; it must lie between 0 and 1"));
    CHECK(why(option("share", std::int64_t{-1})).ends_with("must lie between 0 and 1"));
    for (const double odd : {std::numeric_limits<double>::infinity(), std::nan("")})
        CHECK(why(option("share", odd)).ends_with("is not finite"));

    const TemporaryDirectory directory;
    const auto file = directory.write("token", "hunter2\n").string();
    const auto message = why(option("token", secret_from("file", file)));
    CHECK(message.ends_with("token: " + file + " has 7 bytes; it must have 8 to 64"));
    CHECK(message.find("hunter2") == std::string::npos);
}

TEST_CASE("a secret comes from a file or a variable, never from the configuration itself",
          "[plugin][options]") {
    const TemporaryDirectory directory;
    const auto file = directory.write("token", "hunter2\n").string();
    ::setenv("CONDUCTOR_TEST_TOKEN", "from-environment", 1);

    const auto from_file = check({option("token", secret_from("file", file))});
    REQUIRE(from_file);
    CHECK(std::get<std::string>(from_file->values.at("token").at(0)) == "hunter2");
    CHECK(from_file->secrets == std::vector<std::string>{"hunter2"});
    const auto from_variable = check({option("token", secret_from("env", "CONDUCTOR_TEST_TOKEN"))});
    REQUIRE(from_variable);
    CHECK(from_variable->secrets == std::vector<std::string>{"from-environment"});

    CHECK(error_for("token", std::string{"hunter2"}).find("a secret must not be written here") !=
          std::string::npos);
    CHECK(error_for("token", std::string{"hunter2"}).find("hunter2") == std::string::npos);
    CHECK(error_for("token", secret_from("file", "/no/such")).find("/no/such") != std::string::npos);
    CHECK(error_for("token", secret_from("env", "CONDUCTOR_TEST_ABSENT")).find("is not set") !=
          std::string::npos);
    CHECK(error_for("mode", secret_from("file", file)).find("is not a secret") != std::string::npos);
}

TEST_CASE("a position omits its unknown parts", "[plugin][options]") {
    CHECK(to_prefix({"f.toml", 3, 9}) == "f.toml:3:9: ");
    CHECK(to_prefix({"f.toml", 0, 0}) == "f.toml: ");
    CHECK(to_prefix({}).empty());
}

TEST_CASE("options are read from a parsed file, and each error has its position", "[plugin][options]") {
    const auto parsed = [](const char* toml) {
        return check(conductor::config::parse_toml(toml, "c.toml")->entries);
    };
    ::setenv("CONDUCTOR_TEST_TOKEN", "from-environment", 1);
    const auto good =
        parsed("min = 2\nshare = 1.5\nstrict = true\nmode = 's'\ntoken = { env = 'CONDUCTOR_TEST_TOKEN' }");
    REQUIRE(good);
    CHECK(integer(*good, "min") == 2);
    CHECK(good->secrets == std::vector<std::string>{"from-environment"});

    const auto bad = parsed("mni = 1\nmin_free = '50 gigs'\nmin = { b = 1 }\npaths = [[1]]\nmode = 1979-05-27");
    REQUIRE_FALSE(bad);
    const auto errors = bad.error();
    REQUIRE(errors.size() == 5);
    CHECK(errors[0].starts_with("c.toml:1:1: health \"data-disk\": unknown option \"mni\"; did you mean"));
    CHECK(errors[1].starts_with("c.toml:2:12: health \"data-disk\": min_free: \"50 gigs\" is not"));
    for (std::size_t i = 2; i < 5; ++i) CHECK(errors[i].ends_with("is not a valid option value"));
}

TEST_CASE("durations have Go's syntax, and sizes need a binary unit", "[plugin][options]") {
    const auto value = [](const char* key, const char* text) {
        const auto checked = check({raw(key, text)});
        return checked ? integer(*checked, key) : -1;
    };
    CHECK(value("time_limit", "1m30s") == 90'000'000'000);
    CHECK(value("time_limit", "1.5s") == 1'500'000'000);
    CHECK(value("time_limit", "0") == 0);
    for (const auto* bad : {"", "5", "s", "5 s", "5x", "1e3s", "999999999h"})
        CHECK(value("time_limit", bad) == -1);
    CHECK(value("min_free", "4096 B") == 4096);
    CHECK(value("min_free", "2TiB") == 2'199'023'255'552);
    for (const auto* bad : {"", "50", "50 gigs", "50GB", "-1KiB", "9999999999TiB"})
        CHECK(value("min_free", bad) == -1);
}

TEST_CASE("a plugin's interval and timeout are clamped, and default to the host's", "[plugin][options]") {
    Descriptor descriptor;
    CHECK(descriptor.interval_or(7s) == 7s);
    CHECK(descriptor.timeout_or(5s) == 5s);
    descriptor.interval = 1ns;
    descriptor.timeout = 1ns;
    CHECK(descriptor.interval_or(7s) == 100ms);
    CHECK(descriptor.timeout_or(5s) == 10ms);
    descriptor.interval = 48h;
    descriptor.timeout = 48h;
    CHECK(descriptor.interval_or(7s) == 1h);
    CHECK(descriptor.timeout_or(5s) == 60s);
}
