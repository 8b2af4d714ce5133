// tests/data/differences.md must list exactly those recordings that op-conductor accepts and conductord
// rejects, each under the rule that rejects it.
#include <catch2/catch.hpp>
#include <fstream>
#include <map>
#include <set>

#include "core/conductor/payload/transcode.hpp"
#include "tests/support/checkout.hpp"
#include "tests/unit/payload/vectors.hpp"

using namespace conductor;
using namespace conductor::payload;

namespace {

std::vector<std::string> cells_of(const std::string& line) {
    std::vector<std::string> cells;
    for (std::size_t at = 1; at < line.size();) {
        const auto end = line.find('|', at);
        if (end == std::string::npos) break;
        const auto first = line.find_first_not_of(' ', at);
        const auto last = line.find_last_not_of(' ', end - 1);
        cells.push_back(first < end ? line.substr(first, last - first + 1) : "");
        at = end + 1;
    }
    return cells;
}

struct DivergencePage {
    std::map<std::string, std::string> error_prefixes;  // rule → start of its error messages
    std::map<std::string, std::string> rules;           // recorded case → rule
};

DivergencePage read_page() {
    std::ifstream in{conductor::checkout::test_data() + "/differences.md"};
    REQUIRE(in.is_open());
    DivergencePage page;
    bool in_section = false;
    std::string line;
    while (std::getline(in, line)) {
        if (line.starts_with("## ")) in_section = line == "## payload";
        if (!in_section || !line.starts_with("| ")) continue;
        const auto cells = cells_of(line);
        if (cells.size() == 3 && cells[0].starts_with("payload-")) {
            page.error_prefixes[cells[0]] = cells[1].substr(1, cells[1].size() - 2);
        } else if (cells.size() == 2 && cells[1].starts_with("payload-")) {
            REQUIRE(page.rules.emplace(cells[0], cells[1]).second);
        }
    }
    return page;
}

// An input that op-conductor accepts. v1.19 also accepts payloads that its followers cannot apply.
struct AcceptedInput {
    std::string name;
    std::string json;
};
std::vector<AcceptedInput> accepted_by_op_conductor() {
    std::vector<AcceptedInput> out;
    for (const auto& recording : test::recorded("malformed_json")) {
        if (!recording.text("go_error"))
            out.push_back({"malformed_json/" + recording.need("name"), recording.json_input()});
    }
    for (const auto& recording : test::recorded("pairs"))
        out.push_back({"pairs/" + recording.need("name"), recording.need("json")});
    return out;
}

}  // namespace

TEST_CASE("the page of divergences lists every recording that only conductord rejects",
          "[payload][divergence]") {
    const auto page = read_page();
    CHECK(page.error_prefixes.size() >= 3);
    std::set<std::string> refused;
    std::string missing;
    for (const auto& [name, text] : accepted_by_op_conductor()) {
        INFO(name);
        const auto answer = envelope_from_json(text);
        if (answer) continue;
        refused.insert(name);
        CHECK(answer.error().code == -32602);
        const auto rule = page.rules.find(name);
        if (rule == page.rules.end()) {
            missing += name + ": " + answer.error().message + "\n";
            continue;
        }
        const auto error_prefix = page.error_prefixes.find(rule->second);
        REQUIRE(error_prefix != page.error_prefixes.end());
        CHECK(answer.error().message.starts_with("invalid argument 0: " + error_prefix->second));
    }
    CHECK(missing.empty());
    if (!missing.empty()) WARN(missing);
    for (const auto& [name, rule] : page.rules) {
        INFO(name << " is listed but not refused");
        CHECK(refused.contains(name));
    }
}

TEST_CASE("without strictness only payloads that no follower can apply are rejected", "[payload][divergence]") {
    for (const auto& recording : test::recorded("malformed_json")) {
        if (recording.text("go_error")) continue;
        INFO(recording.need("name"));
        CHECK(envelope_from_json(recording.json_input(), {.strict = false}).has_value() ==
              (recording.need("stage") == "ok"));
    }
}

TEST_CASE("exactly the SSZ that op-conductor's state machine rejects is rejected", "[payload][divergence]") {
    for (const auto& recording : test::recorded("malformed_ssz")) {
        INFO(recording.need("name"));
        const auto ssz = Bytes::adopt(*recording.ssz_input());
        CHECK(envelope_from_ssz(ssz).has_value() == recording.flag("fsm_accepted"));
    }
}
