// ledger: judges a record of published blocks by the rule of ledger.hpp. It reads these lines from standard
// input:
//
//     published NODE NUMBER HASH PARENT
//     commit-failed NODE NUMBER HASH
//     dropped-by-l1 HASH
//     risk force | reset-head-hash | i-fenced-the-others | override-unseen
//     risk-over
//
// `#` begins a comment. Exit code 0: one chain; 1: violations; 2: a line cannot be read.
#include <charconv>
#include <iostream>
#include <iterator>
#include <sstream>

#include "tests/support/ledger.hpp"

namespace {

using conductor::test::Ledger;

std::optional<std::uint64_t> number_of(const std::string& word) {
    std::uint64_t number = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), number);
    return error == std::errc{} && end == word.data() + word.size() ? std::optional{number} : std::nullopt;
}

bool enter(Ledger& ledger, const std::vector<std::string>& words) {
    const auto number = words.size() > 2 ? number_of(words[2]) : std::nullopt;
    const auto risk = words.size() == 2 ? conductor::test::read_risk(words[1]) : std::nullopt;
    if (words[0] == "published" && words.size() == 5 && number) {
        ledger.published({words[1], *number, words[3], words[4]});
    } else if (words[0] == "commit-failed" && words.size() == 4 && number) {
        ledger.commit_failed(words[3]);
    } else if (words[0] == "dropped-by-l1" && words.size() == 2) {
        ledger.dropped_by_l1(words[1]);
    } else if (words[0] == "risk" && risk) {
        ledger.risk_accepted(*risk);
    } else if (words[0] == "risk-over" && words.size() == 1) {
        ledger.risk_over();
    } else {
        return false;
    }
    return true;
}

}  // namespace

int main() {
    Ledger ledger;
    std::size_t line_number = 0;
    for (std::string line; std::getline(std::cin, line);) {
        ++line_number;
        std::istringstream in{line.substr(0, line.find('#'))};
        const std::vector<std::string> words{std::istream_iterator<std::string>{in}, {}};
        if (words.empty() || enter(ledger, words)) continue;
        std::cerr << "ledger: cannot read line " << line_number << ": " << line << '\n';
        return 2;
    }
    const auto verdict = ledger.verdict();
    for (const auto& violation : verdict.violations) std::cout << "violation: " << violation << '\n';
    std::cout << verdict.blocks << " blocks, " << verdict.excused << " excused, " << verdict.violations.size()
              << " violations\n";
    return verdict.violations.empty() ? 0 : 1;
}
