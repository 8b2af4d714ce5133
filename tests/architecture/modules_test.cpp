// Includes between modules point one way. The tables in core/README.md give the order of
// the layers, and say which module may include which.
#include <algorithm>
#include <catch2/catch.hpp>
#include <map>
#include <set>

#include "tests/architecture/source_tree.hpp"
#include "tests/support/pattern.hpp"

using namespace conductor::architecture;

namespace {

struct Module {
    bool pure{false};
    bool may_include_all{false};
    std::set<std::string> may_include;
};

const std::vector<std::string> headers_of_impure_modules{
    "boost/asio", "boost/beast", "prometheus/", "leveldb/", "fstream", "filesystem",
    "thread",     "sys/",        "unistd.h",    "fcntl.h",  "fmt/",    "iostream"};

std::vector<std::string> modules_page() {
    const auto page = files_under({"core/README.md"}, {".md"});
    REQUIRE(page.size() == 1);
    return page.front().lines;
}

// Rows have the form: | `core/PATH` | task | yes or no | last parts of paths, separated by commas |
std::map<std::string, Module> modules() {
    std::map<std::string, Module> found;
    for (const auto& line : modules_page()) {
        const auto row =
            conductor::pattern::matches(line, R"(^\| `core/([a-z_/]+)` \| [^|]+ \| (?:yes|no) \| )");
        if (row.empty()) continue;
        const auto list = line.substr(row.front().text.size());
        Module module;
        module.pure = row.front().text.ends_with("| yes | ");
        module.may_include_all = list == "all |";
        for (const auto& name : conductor::pattern::matches(list, "([a-z_]+)"))
            module.may_include.insert(name.group);
        found.emplace(row.front().group, std::move(module));
    }
    return found;
}

// The folders of core, lowest first.
std::vector<std::string> layers() {
    const auto page = modules_page();
    std::vector<std::string> found;
    for (auto line = std::ranges::find(page, "| Layer | Content |"); line != page.end() && !line->empty();
         ++line)
        for (const auto& name : conductor::pattern::matches(*line, R"(^\| `([a-z]+)` )"))
            found.push_back(name.group);
    return found;
}

// "core/raft/wire/entry.hpp" is of raft/wire, "core/daemon/node/node_port.hpp" of daemon. Empty outside
// of core.
std::string module_of(const std::string& path) {
    const auto found = conductor::pattern::matches(path, "^core/(daemon|[a-z_]+/[a-z_]+|[a-z_]+)/");
    return found.empty() ? std::string{} : found.front().group;
}

std::string layer_of(const std::string& module) {
    return module.substr(0, module.find('/'));
}

std::string name_of(const std::string& module) {
    return module.substr(module.rfind('/') + 1);
}

// A pure module may include the pure headers of a module that has others too.
bool reaches_impure_header(const std::string& header) {
    static std::map<std::string, bool> known;
    if (const auto found = known.find(header); found != known.end()) return found->second;
    bool impure = std::ranges::any_of(headers_of_impure_modules,
                                      [&](const std::string& name) { return header.starts_with(name); });
    known[header] = impure;
    if (header.starts_with("core/"))
        for (const auto& file : files_under({header}, {".hpp"}))
            for (const auto& line : file.lines) impure = impure || reaches_impure_header(included_by(line));
    return known[header] = impure;
}

}  // namespace

TEST_CASE("the simulator of hosts takes nothing from the daemon but its settings", "[architecture]") {
    for (const auto& file : sources_under({"tests/sim/hosts"}))
        for (const auto& line : file.lines) {
            INFO(file.path << ": " << line);
            CHECK((module_of(included_by(line)) != "daemon" || file.path.ends_with("/settings.cpp")));
        }
}

TEST_CASE("a module of core includes only the modules of its row in core/README.md", "[architecture]") {
    const auto known = modules();
    std::vector<std::string> wrong;
    std::size_t includes = 0;
    for (const auto& file : sources_under({"core"})) {
        const auto from = module_of(file.path);
        INFO(file.path << ": core/README.md has no row for core/" << from);
        REQUIRE(known.contains(from));
        const auto& module = known.at(from);
        for (const auto& line : file.lines) {
            const auto to = module_of(included_by(line));
            if (to.empty() || to == from) continue;
            ++includes;
            const bool listed = module.may_include.contains(name_of(to)) ||
                                (layer_of(to) == "plugin" && module.may_include.contains("plugin"));
            if (!module.may_include_all && !listed) wrong.push_back(file.path + ": " + line);
        }
    }
    CAPTURE(wrong);
    CHECK(wrong.empty());
    CHECK(includes > 100);
}

TEST_CASE("no layer of core includes a higher one", "[architecture]") {
    const auto order = layers();
    REQUIRE(order.size() == 8);
    std::vector<std::string> wrong;
    for (const auto& file : sources_under({"core"})) {
        const auto own = std::ranges::find(order, layer_of(module_of(file.path)));
        if (own == order.end()) wrong.push_back(file.path + ": in no layer");
        for (const auto& line : file.lines) {
            const auto to = module_of(included_by(line));
            if (!to.empty() && std::ranges::find(order, layer_of(to)) > own)
                wrong.push_back(file.path + ": " + line);
        }
    }
    CAPTURE(wrong);
    CHECK(wrong.empty());
}

TEST_CASE("only opstack and tools name a method of the node", "[architecture]") {
    const std::string method = R"("[^"]*\b(?:eth|admin|optimism|miner|opp2p|engine|debug)_(?:[a-z]+[A-Z]|"))";
    std::vector<std::string> wrong;
    std::size_t allowed = 0;
    for (const auto& file : sources_under({"core"})) {
        const auto layer = layer_of(module_of(file.path));
        // The option tables explain op-conductor's flags, and hold the default of `proxy.methods`.
        const bool may_name =
            layer == "opstack" || layer == "tools" || file.path.starts_with("core/config/options_");
        for (const auto& line : file.lines) {
            if (line.find('"') == std::string::npos || !conductor::pattern::has_match(line, method)) continue;
            if (may_name) {
                ++allowed;
            } else {
                wrong.push_back(file.path + ": " + line);
            }
        }
    }
    CAPTURE(wrong);
    CHECK(wrong.empty());
    CHECK(allowed > 5);
}

TEST_CASE("the minimal core names op-node, libp2p and rollup.json only in comments", "[architecture]") {
    std::vector<std::string> wrong;
    std::size_t comments = 0;
    for (const auto& file : sources_under({"core/raft", "core/conductor"}))
        for (const auto& line : file.lines) {
            const auto names = [](const std::string& text) {
                return conductor::pattern::has_match(
                    text, R"((^|[^A-Za-z])[Oo]p[-_]?[Nn]ode|[a-z]OpNode|libp2p|rollup\.json)");
            };
            if (line.find("ode") == std::string::npos && line.find("p2p") == std::string::npos &&
                line.find(".json") == std::string::npos)
                continue;
            if (names(line.substr(0, line.find("// ")).substr(0, line.find("///"))))
                wrong.push_back(file.path + ": " + line);
            comments += names(line) ? 1U : 0U;
        }
    CAPTURE(wrong);
    CHECK(wrong.empty());
    CHECK(comments > 5);
}

TEST_CASE("pure modules include no header for sockets, files, threads or logs", "[architecture]") {
    const auto known = modules();
    std::vector<std::string> wrong;
    for (const auto& file : sources_under({"core"})) {
        const auto module = known.find(module_of(file.path));
        if (module == known.end() || !module->second.pure) continue;
        for (const auto& line : file.lines)
            if (reaches_impure_header(included_by(line))) wrong.push_back(file.path + ": " + line);
    }
    CAPTURE(wrong);
    CHECK(wrong.empty());
}

TEST_CASE("core, plugins and sdk do not include tests", "[architecture]") {
    for (const auto& file : sources_under({"core", "plugins", "sdk"})) {
        if (file.path.ends_with("_test.cpp")) continue;  // tests of a plugin are in its folder
        for (const auto& line : file.lines) {
            INFO(file.path << ": " << line);
            CHECK_FALSE(included_by(line).starts_with("tests/"));
        }
    }
}
