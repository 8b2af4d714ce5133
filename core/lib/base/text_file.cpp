#include "core/lib/base/text_file.hpp"

#include <algorithm>
#include <boost/locale/encoding_utf.hpp>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/json_scan.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/utf8.hpp"

namespace conductor::text {
namespace {

std::string problem_at(std::string_view file, std::size_t offset, std::string_view reason) {
    return concat(line_and_column(file, offset), ": ", reason);
}

}  // namespace

std::string_view without_byte_order_mark(std::string_view file) {
    constexpr std::string_view mark = "\xEF\xBB\xBF";
    return file.starts_with(mark) ? file.substr(mark.size()) : file;
}

std::string line_and_column(std::string_view file, std::size_t offset) {
    const auto before = file.substr(0, offset);
    const auto line = before.substr(before.rfind('\n') + 1);  // npos + 1 is 0
    return std::to_string(std::ranges::count(before, '\n') + 1) + ":" +
           std::to_string(count_characters(line) + 1);
}

Result<std::string, ErrorText> as_text(std::string_view bytes) {
    const auto file = without_byte_order_mark(bytes);
    auto valid = boost::locale::conv::utf_to_utf<char>(file.data(), file.data() + file.size());
    const auto same = static_cast<std::size_t>(std::ranges::mismatch(file, valid).in1 - file.begin());
    if (const auto wrong = std::min(same, file.find('\0')); wrong < file.size())
        return ErrorText{problem_at(file, wrong, "not UTF-8 text; save the file as UTF-8")};
    return {boost::system::in_place_value, std::move(valid)};
}

std::optional<std::string> json_problem(std::string_view file) {
    const auto value = json::first_value(file);
    if (value) {
        const auto end = static_cast<std::size_t>(value->raw.data() - file.data()) + value->raw.size();
        const auto more = file.find_first_not_of(" \t\r\n", end);
        if (more == std::string_view::npos) return std::nullopt;
        return problem_at(file, more, "text follows the JSON value");
    }
    const auto [code, offset] = value.error();
    if (code == json::ScanErrc::depth) return problem_at(file, offset, "nested more than 10000 levels deep");
    if (offset >= file.size()) return problem_at(file, offset, "the file ends too early");
    const auto found = file.substr(offset, first_rune(file.substr(offset)).size);
    const bool comma = (found == "}" || found == "]") && trim(file.substr(0, offset)).ends_with(',');
    return problem_at(file, offset, concat("unexpected ", go_quote(found), comma ? " after a comma" : ""));
}

}  // namespace conductor::text
