#include "core/plugin/loading/trust.hpp"

#include <sys/stat.h>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

std::string refusal(const conductor::Result<void, conductor::ErrorText>& result) {
    REQUIRE_FALSE(result);
    return result.error().text;
}

// A file that Trust::user accepts.
fs::path good_library(const TemporaryDirectory& directory) {
    const auto file = directory.write("good.so", "x");
    ::chmod(file.c_str(), 0644);
    return file;
}

}  // namespace

TEST_CASE("user trust accepts the user's files below sticky directories", "[plugin][trust]") {
    const TemporaryDirectory directory;
    CHECK(check_trust(good_library(directory), Trust::user));
}

TEST_CASE("for a library below /tmp the advice is to install it, not to change /tmp", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto why = refusal(check_trust(good_library(directory), Trust::root));
    CHECK_THAT(why, Catch::Contains("/usr/local/lib/conductord/plugins") && !Catch::Contains("chmod") &&
                        !Catch::Contains("chown"));
}

TEST_CASE("a file that others can write is rejected with the command that fixes it", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto file = good_library(directory);
    ::chmod(file.c_str(), 0666);
    CHECK(refusal(check_trust(file, Trust::user)) ==
          fs::canonical(file).string() + ": is writable by group or others; fix it with: chmod go-w '" +
              fs::canonical(file).string() + "'");
}

TEST_CASE("a library below a directory that others can write is rejected", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto file = good_library(directory);
    ::chmod(directory.path().c_str(), 0777);
    CHECK(refusal(check_trust(file, Trust::user)).find("a directory above the library") != std::string::npos);
}

TEST_CASE("the target of a link is checked", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto file = good_library(directory);
    ::chmod(file.c_str(), 0646);
    fs::create_symlink(file, directory.path() / "link.so");
    CHECK(refusal(check_trust(directory.path() / "link.so", Trust::user)).find("good.so: is writable") !=
          std::string::npos);
}

TEST_CASE("a link in a world-writable directory is rejected", "[plugin][trust]") {
    const TemporaryDirectory safe;
    const TemporaryDirectory writable;
    fs::create_symlink(good_library(safe), writable.path() / "link.so");
    ::chmod(writable.path().c_str(), 0777);
    CHECK(refusal(check_trust(writable.path() / "link.so", Trust::user)).find("a directory above") !=
          std::string::npos);
}

TEST_CASE("a link in the middle of a chain is checked", "[plugin][trust]") {
    const TemporaryDirectory safe;
    const TemporaryDirectory writable;
    const auto file = good_library(safe);
    // Both ends are safe, but a user who can replace the middle link controls the result.
    fs::create_symlink(file, writable.path() / "middle.so");
    fs::create_symlink(writable.path() / "middle.so", safe.path() / "first.so");
    CHECK(check_trust(safe.path() / "first.so", Trust::user));
    ::chmod(writable.path().c_str(), 0777);
    CHECK(refusal(check_trust(safe.path() / "first.so", Trust::user))
              .find(writable.path().string() + ": a directory") != std::string::npos);
    // The same for directories that are links.
    fs::create_directory_symlink(safe.path(), writable.path() / "plugins");
    fs::create_directory_symlink(writable.path() / "plugins", safe.path() / "dir");
    CHECK(refusal(check_trust(safe.path() / "dir/good.so", Trust::user)).find("a directory above") !=
          std::string::npos);
}

TEST_CASE("relative links are followed, and loops and dangling links are rejected", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto file = good_library(directory);
    directory.make_directories("below");
    fs::create_symlink("../good.so", directory.path() / "below/up.so");
    fs::create_symlink("./below/../below/up.so", directory.path() / "round.so");
    CHECK(check_trust(directory.path() / "round.so", Trust::user));
    CHECK(check_trust(directory.path() / "below/.././/round.so", Trust::user));
    fs::create_symlink("loop.so", directory.path() / "loop.so");
    CHECK(refusal(check_trust(directory.path() / "loop.so", Trust::user)).find("Too many levels") !=
          std::string::npos);
    fs::create_symlink("nowhere.so", directory.path() / "dangling.so");
    CHECK(refusal(check_trust(directory.path() / "dangling.so", Trust::user)).find("No such file") !=
          std::string::npos);
}

TEST_CASE("a directory that the path leaves through .. is checked", "[plugin][trust]") {
    const TemporaryDirectory safe;
    const TemporaryDirectory writable;
    const auto file = good_library(safe);
    writable.make_directories("turn");
    const auto detour = writable.path() / "turn/../.." / fs::relative(file, writable.path().parent_path());
    REQUIRE(fs::equivalent(detour, file));
    CHECK(check_trust(detour, Trust::user));
    ::chmod(writable.path().c_str(), 0777);
    CHECK(refusal(check_trust(detour, Trust::user)).find(writable.path().string() + ": a directory") !=
          std::string::npos);
}

TEST_CASE("a set-uid file, a pipe and a missing file are rejected", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto file = good_library(directory);
    ::chmod(file.c_str(), 04755);
    CHECK(refusal(check_trust(file, Trust::user)).find("chmod u-s,g-s") != std::string::npos);

    const auto pipe = directory.path() / "pipe.so";
    REQUIRE(::mkfifo(pipe.c_str(), 0600) == 0);
    CHECK(refusal(check_trust(pipe, Trust::user)).ends_with("not a regular file"));
    CHECK(refusal(check_trust(directory.path() / "absent.so", Trust::user)).find("No such file") !=
          std::string::npos);
}

TEST_CASE("a bundled library must be protected as well as the executable", "[plugin][trust]") {
    const TemporaryDirectory prefix;
    prefix.make_directories("bin");
    prefix.make_directories("lib/conductord/plugins");
    const auto program = prefix.write("bin/conductord", "program");
    const auto file = prefix.write("lib/conductord/plugins/a.so", "library");
    ::chmod(program.c_str(), 0755);
    ::chmod(file.c_str(), 0755);
    CHECK(check_bundled(file, program));

    ::chmod(file.c_str(), 0777);
    CHECK(refusal(check_bundled(file, program)).find("may be written to by more users") != std::string::npos);

    ::chmod(file.c_str(), 0755);
    ::chmod((prefix.path() / "lib/conductord").c_str(), 0777);
    CHECK(refusal(check_bundled(file, program)).find("lib/conductord: may be written") != std::string::npos);

    // A group that can replace the executable gains nothing from replacing a plugin.
    ::chmod((prefix.path() / "lib/conductord").c_str(), 0775);
    ::chmod(file.c_str(), 0775);
    ::chmod(program.c_str(), 0775);
    CHECK(check_bundled(file, program));
}

TEST_CASE("the error for a wrong sha256 names the actual one", "[plugin][trust]") {
    const TemporaryDirectory directory;
    const auto file = directory.write("abc", "abc");
    CHECK(check_sha256(file, "BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD"));
    CHECK(refusal(check_sha256(file, "00")).find("ba7816bf8f01cfea") != std::string::npos);
    CHECK_FALSE(check_sha256(directory.path() / "absent", "00"));
}
