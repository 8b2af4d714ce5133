#include "tests/sdk/installed_sdk.hpp"

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <stdexcept>

#include "tests/support/daemon_process.hpp"

namespace conductor::test {

namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

constexpr auto script_limit = 240s;

// With a sanitized host the plugins are sanitized too, so that their allocations are checked.
std::string sanitizer_flags() {
    const std::string sanitize{CONDUCTOR_SANITIZE};
    return sanitize.empty() ? "" : "-fsanitize=" + sanitize;
}

void demand(const ScriptResult& ran, const std::string& what) {
    if (ran.code != 0) throw std::runtime_error{what + ":\n" + ran.output};
}

bool installed(const std::string& command) {
    return std::system(("command -v " + command + " > /dev/null 2>&1").c_str()) == 0;
}

std::string path_variable() {
    const auto* path = std::getenv("PATH");
    return std::string{CONDUCTOR_BUILD} + "/bin:" + (path != nullptr ? path : "/usr/bin:/bin");
}

ScriptResult run_in(const std::string& script, const fs::path& directory,
                    const std::map<std::string, std::string>& environment) {
    const auto file = directory / "script.sh";
    std::ofstream{file} << script;
    DaemonProcess process{{"/bin/sh", {"-eu", file.string()}, environment, directory / "script.log"}};
    const auto code = process.wait(script_limit);
    return {code.value_or(-1), process.output()};
}

const TempDir& work() {
    static const TempDir directory{"conductord-sdk"};
    return directory;
}

/// Makes CMake use these compilers through ccache, with keys that do not depend on the temporary folder.
std::map<std::string, std::string> build_variables(const Compilers& with) {
    std::map<std::string, std::string> variables{{"CC", with.c}, {"CXX", with.cxx}};
    if (!installed("ccache")) return variables;
    variables["CMAKE_CXX_COMPILER_LAUNCHER"] = "ccache";
    variables["CCACHE_BASEDIR"] = work().path().string();
    variables["CCACHE_NOHASHDIR"] = "1";
    for (const auto* name : {"HOME", "XDG_CACHE_HOME", "CCACHE_DIR"})
        if (const auto* value = std::getenv(name)) variables[name] = value;
    return variables;
}

}  // namespace

const fs::path& sdk_prefix() {
    static const fs::path prefix = [] {
        auto at = work().path() / "sdk";
        demand(run_in("'" CONDUCTOR_CMAKE "' --install '" CONDUCTOR_BUILD "' --component sdk --prefix '" +
                          at.string() + "'\n",
                      work().path(), {{"PATH", path_variable()}}),
               "the SDK cannot be installed");
        return at;
    }();
    return prefix;
}

std::vector<Compilers> compilers() {
    std::vector<Compilers> all{{"gcc", "g++"}};
    // Another compiler would need another sanitizer runtime.
    if (sanitizer_flags().empty())
        for (const auto* version : {"-14", "-22"})
            all.push_back({std::string{"clang"} + version, std::string{"clang++"} + version});
    std::erase_if(all, [](const Compilers& pair) { return !installed(pair.c) || !installed(pair.cxx); });
    return all;
}

const fs::path& examples(const Compilers& with) {
    static std::map<std::string, fs::path> made;
    auto& directory = made[with.cxx];
    if (!directory.empty()) return directory;
    const auto source = sdk_prefix() / "share/conductor-sdk/examples";
    const auto build = work().path() / ("examples-" + with.cxx);
    auto strict = "-Wall -Wextra -Wpedantic -Wshadow -Wconversion -Werror " + sanitizer_flags();
    if (with.cxx == "clang++-22") strict += " -Wno-c2y-extensions";  // Catch2 uses __COUNTER__
    fs::create_directories(build);
    demand(run_script("cmake -S '" + source.string() + "' -B . -DCMAKE_BUILD_TYPE=Debug -DCMAKE_C_FLAGS='" +
                          strict + "' -DCMAKE_CXX_FLAGS='" + strict +
                          "' -DCONDUCTOR_SANITIZE='" CONDUCTOR_SANITIZE "'\n" + "cmake --build . -j 1\n",
                      build, build_variables(with)),
           "the examples cannot be built with " + with.cxx);
    return directory = build;
}

const fs::path& examples() {
    return examples(compilers().front());
}

ScriptResult run_script(const std::string& script, const fs::path& directory,
                        const std::map<std::string, std::string>& more) {
    std::map<std::string, std::string> environment{
        {"PATH", path_variable()},
        {"CMAKE_PREFIX_PATH", sdk_prefix().string()},
        {"PKG_CONFIG_PATH", (sdk_prefix() / "share/pkgconfig").string()}};
    environment.insert(more.begin(), more.end());
    return run_in("cd '" + directory.string() + "'\n" + script, directory, environment);
}

}  // namespace conductor::test
