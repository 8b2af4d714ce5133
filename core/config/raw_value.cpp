#include "core/config/raw_value.hpp"

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_path.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/stray_syntax.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

struct CleanValue {
    std::string value;
    std::string problem;  ///< empty if there is none
    std::string advice;   ///< the masked value to write instead, in quotes; empty if it is unknown
};

CleanValue clean_value(const Option& option, std::string_view raw) {
    const auto [value, reasons] = without_stray_syntax(raw, option.type == Type::list);
    const auto subject = ": the value " + go_quote(masked_value(option, raw)) + " contains ";
    if (has_placeholder(value)) return {value, subject + "a placeholder that was not replaced", {}};
    if (reasons.empty()) return {value, {}, {}};
    return {value, subject + text::join(reasons, " and "), go_quote(masked_value(option, value))};
}

}  // namespace

std::string masked_value(const Option& option, std::string_view value) {
    if (option.name == "auth.file" || (option.name.starts_with("tls.") && option.name != "tls.mode"))
        return masked_path(value);
    const bool one_url = (option.name.ends_with(".rpc") || option.name.ends_with("url")) &&
                         (option.type != Type::list || value.find("://") == std::string_view::npos);
    return one_url ? masked_url(value) : masked_urls(value);
}

std::string quoted_value(std::string_view value) {
    const bool url = value.find_first_of("@?") != std::string_view::npos ||
                     value.find('/', value.find_first_of(".:")) != std::string_view::npos;
    return go_quote(url ? masked_url(value) : std::string{value});
}

std::string check_raw_value(const Option& option, const std::string& origin, std::string_view raw,
                            std::vector<std::string>& problems) {
    const auto [value, problem, advice] = clean_value(option, raw);
    const auto fix = advice.empty() ? "" : "; write " + origin + "=" + advice.substr(1, advice.size() - 2);
    if (!problem.empty()) problems.push_back(origin + problem + fix);
    return option.type == Type::text || option.type == Type::list ? value : masked_urls(value);
}

std::string file_value_problem(const Option& option, const std::string& origin, std::string_view raw) {
    const auto [value, problem, advice] = clean_value(option, raw);
    return problem.empty() ? "" : origin + problem + (advice.empty() ? "" : "; write " + advice);
}

}  // namespace conductor::config
