// Installs the SDK in a temporary directory and builds the examples against that installation, each once per
// process. Blocking; one thread.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>

namespace conductor::test {

/// Where the SDK is installed.
[[nodiscard]] const std::filesystem::path& sdk_prefix();

/// A C and a C++ compiler that belong together, as commands.
struct Compilers {
    std::string c;
    std::string cxx;
};
/// The installed pairs, gcc first.
[[nodiscard]] std::vector<Compilers> compilers();

/// Builds the examples and returns the directory of the libraries.
[[nodiscard]] const std::filesystem::path& examples(const Compilers& with);
/// The same with the first pair.
[[nodiscard]] const std::filesystem::path& examples();

struct ScriptResult {
    int code{-1};  ///< exit code; -1 after a timeout
    std::string output;
};
/// Runs a script of `sh -eu` in `directory`, with the SDK's prefix in the places where CMake and pkg-config
/// look and our programs in the path.
[[nodiscard]] ScriptResult run_script(const std::string& script, const std::filesystem::path& directory,
                                      const std::map<std::string, std::string>& more = {});

}  // namespace conductor::test
