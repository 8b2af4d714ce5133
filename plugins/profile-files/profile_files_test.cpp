#include <sys/stat.h>

#include "tests/unit/plugins/profile_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

/// Two directories of networks.
struct Files {
    TemporaryDirectory own;
    TemporaryDirectory shipped;
    ProfileFixture provider{"profile-files",
                            "io.conductord.profile-files",
                            {raw("directory", own.path().string()), raw("shipped", shipped.path().string())}};
};

}  // namespace

TEST_CASE("the operator's profile file takes precedence over a packaged one", "[plugins][profile-files]") {
    Files files;
    files.own.write("ours.toml", "own");
    files.shipped.write("ours.toml", "shipped");
    files.shipped.write("Theirs.toml", "theirs");
    files.own.write("notes.txt", "no network");
    files.own.write(".hidden.toml", "no network");
    CHECK(files.provider.list() == std::vector<std::string>{"ours", "theirs"});
    CHECK(files.provider.resolve("ours") == "own");
    CHECK(files.provider.resolve("OURS") == "own");
    CHECK(files.provider.resolve("theirs") == "theirs");
}

TEST_CASE("a name never leads out of the directories", "[plugins][profile-files]") {
    Files files;
    files.own.write("ours.toml", "own");
    for (const auto* name : {"", ".hidden", "notes", "../ours", "./ours", "ours.toml", "/etc/passwd"})
        CHECK(files.provider.resolve(name) == std::nullopt);
}

TEST_CASE("a missing directory counts as empty", "[plugins][profile-files]") {
    ProfileFixture provider{"profile-files",
                            "io.conductord.profile-files",
                            {raw("directory", "/nowhere/a"), raw("shipped", "/nowhere/b")}};
    CHECK(provider.list().empty());
    CHECK(provider.resolve("ours") == std::nullopt);
}

TEST_CASE("a directory that cannot be read is not taken for an empty one", "[plugins][profile-files]") {
    const TemporaryDirectory directory;
    const auto file = directory.write("networks.d", "").string();
    ProfileFixture provider{
        "profile-files", "io.conductord.profile-files", {raw("directory", file), raw("shipped", "/nowhere/b")}};
    const auto answer = provider.try_resolve("op-mainnet");
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().text == file + " cannot be read: Not a directory");
}

TEST_CASE("an oversized or irregular file is rejected, and the error names it", "[plugins][profile-files]") {
    Files files;
    files.own.write("long.toml", std::string(256 * 1024 + 1, '#'));
    auto answer = files.provider.try_resolve("long");
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().status == CONDUCTOR_BAD_CONFIG);
    CHECK(answer.error().text == (files.own.path() / "long.toml").string() + " is above 256 KiB");
    fs::create_directory(files.own.path() / "folder.toml");
    answer = files.provider.try_resolve("folder");
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().text ==
          (files.own.path() / "folder.toml").string() + " cannot be read: it is not a regular file");
    fs::create_symlink("nowhere", files.own.path() / "dangling.toml");
    answer = files.provider.try_resolve("dangling");
    REQUIRE_FALSE(answer.has_value());
    CHECK(answer.error().text ==
          (files.own.path() / "dangling.toml").string() + " cannot be read: No such file or directory");
    REQUIRE(::mkfifo((files.own.path() / "pipe.toml").c_str(), 0600) == 0);
    CHECK_FALSE(files.provider.try_resolve("pipe").has_value());  // without blocking on the pipe
}
