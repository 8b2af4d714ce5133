#include "core/lib/base/text_file.hpp"

#include <algorithm>
#include <vector>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_scan.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::text {
namespace {

constexpr std::size_t deepest_toml_key = 256;

std::string problem_at(std::string_view file, std::size_t offset, std::string_view reason) {
    return concat(line_and_column(file, offset), ": ", reason);
}

// The position of the last character of the TOML string that begins at `begin`.
std::size_t end_of_toml_string(std::string_view file, std::size_t begin) {
    const char quote = file[begin];
    const std::string triple(3, quote);
    const bool long_form = file.substr(begin).starts_with(triple);
    for (auto at = begin + (long_form ? 3 : 1); at < file.size(); ++at) {
        if (quote == '"' && file[at] == '\\')
            ++at;
        else if (!long_form && (file[at] == quote || file[at] == '\n'))
            return at;
        else if (long_form && file.substr(at).starts_with(triple))
            return std::min(file.find_first_not_of(quote, at), file.size()) - 1;
    }
    return file.size();
}

}  // namespace

std::string_view without_byte_order_mark(std::string_view file) {
    constexpr std::string_view mark = "\xEF\xBB\xBF";
    return file.starts_with(mark) ? file.substr(mark.size()) : file;
}

std::string line_and_column(std::string_view file, std::size_t offset) {
    const auto before = without_byte_order_mark(file.substr(0, offset));
    const auto line = before.substr(before.rfind('\n') + 1);  // npos + 1 is 0
    const auto begins_character = [](char c) { return (static_cast<unsigned char>(c) & 0xc0U) != 0x80U; };
    return std::to_string(std::ranges::count(before, '\n') + 1) + ":" +
           std::to_string(std::ranges::count_if(line, begins_character) + 1);
}

std::optional<std::string> encoding_problem(std::string_view file) {
    for (std::size_t at = 0; at < file.size();) {
        const auto rune = first_rune(file.substr(at));
        if (!rune.valid || rune.value == 0)
            return problem_at(file, at, "not UTF-8 text; save the file as UTF-8");
        at += rune.size;
    }
    return std::nullopt;
}

std::optional<std::string> json_problem(std::string_view file) {
    const auto value = json::first_value(file);
    if (value) {
        const auto end = static_cast<std::size_t>(value->raw.data() - file.data()) + value->raw.size();
        const auto more = file.find_first_not_of(" \t\r\n", end);
        if (more == std::string_view::npos) return std::nullopt;
        return problem_at(file, more, "text follows the JSON value");
    }
    if (auto problem = encoding_problem(file)) return problem;
    const auto [code, offset] = value.error();
    if (code == json::ScanErrc::depth) return problem_at(file, offset, "nested more than 10000 levels deep");
    if (offset >= file.size()) return problem_at(file, offset, "the file ends too early");
    const auto found = file.substr(offset, first_rune(file.substr(offset)).size);
    const bool comma = (found == "}" || found == "]") && trim(file.substr(0, offset)).ends_with(',');
    return problem_at(file, offset, concat("unexpected ", go_quote(found), comma ? " after a comma" : ""));
}

std::optional<std::string> toml_problem(std::string_view file) {
    if (auto problem = encoding_problem(file)) return problem;
    std::size_t dots = 0;
    std::vector<std::size_t> outer;  // the dots before each open bracket
    for (std::size_t at = 0; at < file.size(); ++at) {
        const char c = file[at];
        if (c == '"' || c == '\'')
            at = end_of_toml_string(file, at);
        else if (c == '#')
            at = std::min(file.find('\n', at), file.size()) - 1;
        else if (c == '[' || c == '{')
            outer.push_back(dots);
        else if ((c == ']' || c == '}') && !outer.empty())
            outer.pop_back();
        else if (c == ',' || c == '\n')
            dots = outer.empty() ? 0 : outer.back();
        else if (c == '.' && ++dots >= deepest_toml_key)
            return problem_at(file, at, "a key is nested more than 256 levels deep");
    }
    return std::nullopt;
}

}  // namespace conductor::text
