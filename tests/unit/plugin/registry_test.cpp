#include "core/plugin/loading/registry.hpp"

#include <sys/stat.h>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

/// A temporary installation with bin/conductord and copies of the test libraries.
class Installation {
public:
    Installation() {
        for (const auto* name : {"lib/conductord/plugins", "foreign", "bin"}) root_.make_directories(name);
        root_.write("bin/conductord", "program");
        ::chmod(executable().c_str(), 0755);
    }
    [[nodiscard]] fs::path bundled() const { return root_.path() / "lib/conductord/plugins"; }
    [[nodiscard]] fs::path third_party() const { return root_.path() / "foreign"; }
    [[nodiscard]] fs::path executable() const { return root_.path() / "bin/conductord"; }
    fs::path install(const fs::path& directory, const std::string& name) const {
        const auto file = directory / (name + ".so");
        fs::copy_file(library(name), file);
        ::chmod(file.c_str(), 0755);
        return file;
    }
    [[nodiscard]] Registry registry(std::vector<std::string> allow = {}) const {
        return Registry{{{third_party()}, executable(), std::move(allow), Trust::user}};
    }

private:
    TemporaryDirectory root_;
};

std::string own_machine() {
#if defined(__x86_64__)
    return "amd64";
#else
    return "arm64";
#endif
}

LibraryRequest request(const std::string& id) {
    return {id, CONDUCTOR_HEALTH_CHECK, "health \"data-disk\"", {"conductord.toml", 9, 10}, ""};
}
std::string refusal(const Registry& registry, const LibraryRequest& lookup) {
    const auto loaded = registry.find_and_load(lookup);
    REQUIRE_FALSE(loaded);
    return loaded.error().text;
}

/// The error for that variant of raw.cpp.
std::string refused_variant(const std::string& file, const std::string& variant) {
    const Installation installation;
    (void)installation.install(installation.third_party(), file);
    return refusal(installation.registry(), request(raw_id(variant)));
}

}  // namespace

TEST_CASE("bundled plugins are found relative to the executable", "[plugin][registry]") {
    const Installation installation;
    const auto file = installation.install(installation.bundled(), "sample");
    const auto loaded = installation.registry().find_and_load(request("org.example.second"));
    REQUIRE(loaded);
    CHECK(installation.registry().find(request("org.example.second"))->bundled);
    CHECK_FALSE(loaded->bundled);  // another package has put it there, so its crashes count
    CHECK(loaded->library->path == file);
    CHECK(loaded->descriptor->name == "Second");
}

TEST_CASE("a configured directory comes before the bundled ones", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.bundled(), "sample");
    const auto file = installation.install(installation.third_party(), "sample");
    const auto loaded = installation.registry().find_and_load(request("org.example.sample"));
    REQUIRE(loaded);
    CHECK_FALSE(loaded->bundled);
    CHECK(loaded->library->path == file);
}

TEST_CASE("the id in the note decides, never the name of the file", "[plugin][registry]") {
    const Installation installation;
    fs::rename(installation.install(installation.third_party(), "sample"),
               installation.third_party() / "health-something.so");
    CHECK(installation.registry().find_and_load(request("org.example.sample")));
}

TEST_CASE("a listing reads notes and loads no library", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.bundled(), "sample");
    (void)installation.install(installation.third_party(), "crash-in-constructor");
    std::ofstream{installation.third_party() / "noise.so"} << "no library";
    const auto all = installation.registry().installed();
    REQUIRE(all.size() == 4);
    CHECK(all[0].note.id == "org.example.unborn");
    CHECK_FALSE(all[0].bundled);
    CHECK(all[1].note.id == "org.example.sample");
    CHECK(all[1].bundled);
}

TEST_CASE("the error for a missing plugin suggests an id and lists the directories", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "sample");
    const auto why = refusal(installation.registry(), request("org.example.smaple"));
    CHECK(why.starts_with(
        "conductord.toml:9:10: health \"data-disk\": plugin \"org.example.smaple\" is not installed; "
        "did you mean \"org.example.sample\"? searched: "));
    CHECK(why.find(installation.bundled().string()) != std::string::npos);
}

TEST_CASE("the error for a missing plugin lists the skipped files", "[plugin][registry]") {
    const Installation installation;
    const auto third_party = installation.install(installation.third_party(), "sample");
    {
        std::fstream file{third_party, std::ios::in | std::ios::out | std::ios::binary};
        file.seekp(18);                            // e_machine
        file.put(static_cast<char>(0xf3)).put(0);  // RISC-V
    }
    CHECK(refusal(installation.registry(), request("org.example.sample"))
              .ends_with("; skipped: " + third_party.string() + ": built for another machine, not " +
                         own_machine()));
    for (const auto* name : {"t", "u", "v", "w", "x", "y"})
        std::ofstream{installation.third_party() / (std::string{name} + "\n.so")} << "no library";
    const auto why = refusal(installation.registry(), request("org.example.sample"));
    CHECK(why.find("/w .so: not a shared library, and 2 more") != std::string::npos);
    CHECK(why.find('\n') == std::string::npos);
}

TEST_CASE("a rejected library stays loaded and gives the same error each time", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "unlike-note");
    const auto registry = installation.registry();
    const auto lookup = request(raw_id("unlike_note"));
    CHECK(refusal(registry, lookup) == refusal(registry, lookup));
    const auto maps = content("/proc/self/maps");
    CHECK(maps.find("/memfd:unlike-note.so") != std::string::npos);
}

TEST_CASE("a plugin of another kind is not suggested", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "sample");
    auto wanted = request("org.example.smaple");
    wanted.kind = "conductor.sequencer-driver/1";
    const auto why = refusal(installation.registry(), wanted);
    CHECK(why.find("is not installed; searched: ") != std::string::npos);
    CHECK(why.find("did you mean") == std::string::npos);
}

TEST_CASE("a library for another ABI is rejected by its note", "[plugin][registry]") {
    CHECK(refused_variant("other-abi", "other_abi") ==
          "conductord.toml:9:10: plugin \"org.example.raw.other_abi\" is installed as 1.0.0 for ABI 2.0; this "
          "conductord speaks ABI 0.3");
    CHECK(refused_variant("other-minor", "other_minor").find("for ABI 0.9;") != std::string::npos);
}

TEST_CASE("a library with invalid tables is rejected", "[plugin][registry]") {
    CHECK(refused_variant("bad-magic", "bad_magic").find("another magic number") != std::string::npos);
    CHECK(refused_variant("short-entry", "short_entry").find("its entry table has 8 bytes") !=
          std::string::npos);
    CHECK(refused_variant("unlike-note", "unlike_note").find("differs from its note") != std::string::npos);
    CHECK(refused_variant("short-descriptor", "short_descriptor").find("descriptor has 16 bytes") !=
          std::string::npos);
    CHECK(refused_variant("newer-option", "newer_option").find("has type 99, which needs a newer ABI") !=
          std::string::npos);
    CHECK(refused_variant("needs-newer", "needs_newer").find("it needs ABI 0.7") != std::string::npos);
    CHECK(refused_variant("no-symbol", "no_symbol").find("has no symbol conductor_plugin_v1") !=
          std::string::npos);
}

TEST_CASE("a missing symbol or dependency is reported with the linker's message", "[plugin][registry]") {
    CHECK(refused_variant("misses-symbol", "misses_symbol")
              .find("undefined symbol: conductor_test_no_such_function") != std::string::npos);
    CHECK(
        refused_variant("needs-absent", "needs_absent").find("libabsent.so: cannot open shared object file") !=
        std::string::npos);
}

TEST_CASE("a loaded library stays in use when its file is replaced, and the new file is a new library",
          "[plugin][registry]") {
    const Installation installation;
    const auto file = installation.install(installation.third_party(), "sample");
    const auto registry = installation.registry();
    const auto before = registry.find_and_load(request("org.example.second"));
    REQUIRE(before);
    PluginHostFixture world;
    Instance instance{{"test", *before, {}}, world.ports(), world.timer, world.core.post()};
    REQUIRE(world.open(instance));

    fs::rename(installation.install(installation.bundled(), "memory"), file);  // a different library
    CHECK(world.judge(instance).status == CheckStatus::healthy);
    CHECK_FALSE(registry.find_and_load(request("org.example.second")));
    fs::rename(installation.install(installation.bundled(), "sample"), file);
    CHECK(registry.find_and_load(request("org.example.second"))->library == before->library);
    std::ofstream{file, std::ios::app} << "other content";
    const auto after = registry.find_and_load(request("org.example.second"));
    REQUIRE(after);
    CHECK(after->library->entry != before->library->entry);
    CHECK(registry.find_and_load(request("org.example.second"))->library == after->library);
    CHECK(world.judge(instance).status == CheckStatus::healthy);
    world.close(instance);
}

TEST_CASE("a draft kind is refused", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "draft-kind");
    auto lookup = request(raw_id("draft_kind"));
    lookup.kind = "conductor.draft.thing/1";
    CHECK(refusal(installation.registry(), lookup).find("is of the draft kind") != std::string::npos);
}

TEST_CASE("a plugin of the wrong kind is rejected", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "memory");
    CHECK(refusal(installation.registry(), request("org.example.memory-driver"))
              .ends_with("is a \"conductor.sequencer-driver/1\"; health \"data-disk\" needs a "
                         "\"conductor.health-check/1\""));
}

TEST_CASE("plugins.allow restricts only third-party plugins", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "sample");
    CHECK(refusal(installation.registry({"com.other.*"}), request("org.example.sample"))
              .ends_with("plugins.allow"));
    CHECK(installation.registry({"org.example.*"}).find_and_load(request("org.example.sample")));
    CHECK(installation.registry({"org.example.sample"}).find_and_load(request("org.example.sample")));

    const Installation bundled;
    (void)bundled.install(bundled.bundled(), "sample");
    CHECK(bundled.registry({"com.other.*"}).find_and_load(request("org.example.sample")));
}

TEST_CASE("a library that other users can modify is never loaded", "[plugin][registry]") {
    const Installation installation;
    const auto file = installation.install(installation.third_party(), "crash-in-constructor");
    ::chmod(file.c_str(), 0777);
    ::setenv("CONDUCTOR_TEST_CRASH", "1", 1);  // loading it now would abort this program
    const auto why = refusal(installation.registry(), request("org.example.unborn"));
    ::unsetenv("CONDUCTOR_TEST_CRASH");
    CHECK(why.find("is not trusted: ") != std::string::npos);
    CHECK(why.find("chmod go-w '") != std::string::npos);
}

TEST_CASE("a library is rejected if its sha256 differs from the configured one", "[plugin][registry]") {
    const Installation installation;
    (void)installation.install(installation.third_party(), "sample");
    auto lookup = request("org.example.sample");
    lookup.sha256 = std::string(64, '0');
    CHECK(refusal(installation.registry(), lookup).find("has a wrong checksum: ") != std::string::npos);
}

TEST_CASE("find checks a library without loading it", "[plugin][registry]") {
    const Installation installation;
    const auto file = installation.install(installation.third_party(), "crash-in-constructor");
    ::setenv("CONDUCTOR_TEST_CRASH", "1", 1);  // loading it now would abort this program
    CHECK(installation.registry().find(request("org.example.unborn")));
    ::chmod(file.c_str(), 0777);
    const auto checked = installation.registry().find(request("org.example.unborn"));
    ::unsetenv("CONDUCTOR_TEST_CRASH");
    REQUIRE_FALSE(checked);
    CHECK(
        checked.error().text.starts_with("conductord.toml:9:10: plugin \"org.example.unborn\" is not trusted"));
}

TEST_CASE("own_executable returns the path of the running program", "[plugin][registry]") {
    CHECK(own_executable().filename() == "test_plugin");
}
