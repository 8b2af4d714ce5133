// Splits the input into arguments (lines `-…`), variables (lines `OP_CONDUCTOR…=`) and a TOML file (the rest).
// Loading must yield settings or an exit with a message.
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/load.hpp"
#include "core/lib/base/check.hpp"

using namespace conductor;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    std::string_view text{reinterpret_cast<const char*>(data), size};
    std::vector<std::string> arguments{"--config=/c.toml"};
    config::Dependencies deps;
    deps.version = "v0";
    std::string file;
    while (!text.empty()) {
        const auto line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(text.size(), line.size() + 1));
        const auto equals = line.find('=');
        if (line.starts_with("-")) {
            arguments.emplace_back(line);
        } else if (line.starts_with("OP_CONDUCTOR") && equals != std::string_view::npos) {
            deps.environment[std::string{line.substr(0, equals)}] = line.substr(equals + 1);
        } else {
            file.append(line).push_back('\n');
        }
    }
    deps.files.read = [&](const std::string& path) -> Result<config::FileText, ErrorText> {
        if (path == "/c.toml") return config::FileText{file};
        return ErrorText{"no such file or directory"};
    };
    deps.files.exists = [](const std::string& path) { return path == "/c.toml"; };
    deps.files.list = [](const std::string&) { return std::vector<std::string>{}; };

    const auto loaded = config::load(arguments, deps);
    if (const auto* exit = std::get_if<config::Exit>(&loaded.outcome)) {
        CONDUCTOR_CHECK(exit->code == 0 || exit->code == 1);
        CONDUCTOR_CHECK(!exit->output.empty() || exit->crit.has_value());
    }
    return 0;
}
