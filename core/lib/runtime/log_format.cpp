#include "core/lib/runtime/log_format.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <ctime>
#include <deque>
#include <vector>

#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/utf8.hpp"

namespace conductor::logging {
namespace {

constexpr std::size_t message_column = 40;
constexpr std::size_t widest_padding = 40;

template <class... Ts>
struct Overloaded : Ts... {
    using Ts::operator()...;
};
template <class... Ts>
Overloaded(Ts...) -> Overloaded<Ts...>;

// Formats the local time as strftime does.
std::string local_time(LogTime time, const char* format) {
    const auto seconds =
        static_cast<std::time_t>(std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count());
    std::tm parts{};
    localtime_r(&seconds, &parts);
    std::array<char, 64> text{};
    return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

// The dot and the first `digits` decimals of the second.
std::string fraction(LogTime time, std::size_t digits) {
    const auto nanoseconds = (time - std::chrono::floor<std::chrono::seconds>(time)).count();
    return '.' + std::to_string(1'000'000'000 + nanoseconds).substr(1, digits);
}

// ---- logfmt -------------------------------------------------------------------------------------------------

bool logfmt_wants_quotes(std::string_view text) {
    if (text.empty()) return true;
    while (!text.empty()) {
        const auto rune = first_rune(text);
        if (!rune.valid || rune.value == 0xFFFD) return true;
        if (rune.value <= ' ' || rune.value == '=' || rune.value == '"') return true;
        // Go uses its table of JSON-safe bytes here, which includes DEL.
        if (rune.value != 0x7F && !is_printable(rune.value)) return true;
        text.remove_prefix(rune.size);
    }
    return false;
}

void append_logfmt_text(std::string& out, std::string_view text) {
    if (logfmt_wants_quotes(text))
        go_quote(out, text);
    else
        out += text;
}

// The unquoted text of a value in logfmt. The other formats use it for the types that they write alike.
std::string plain_text(const Value& value) {
    return std::visit(Overloaded{
                          [](std::monostate) { return std::string{"<nil>"}; },
                          [](std::string_view text) { return std::string{text}; },
                          [](bool flag) { return std::string{flag ? "true" : "false"}; },
                          [](double number) { return go_float(number); },
                          [](std::chrono::nanoseconds time) { return go_duration(time); },
                          [](const BlockHash& hash) { return to_hex(hash); },
                          [](auto integer) { return std::to_string(integer); },
                      },
                      value.kind());
}

bool is_integer(const Value& value) noexcept {
    return std::holds_alternative<std::int64_t>(value.kind()) ||
           std::holds_alternative<std::uint64_t>(value.kind());
}

void render_logfmt(std::string& out, const Line& line, const Style& style) {
    out += local_time(line.time, "t=%FT%T");
    if (style.format == Format::logfmtms) out += fraction(line.time, 3);
    out += local_time(line.time, "%z");
    out += " lvl=";
    out += level_name(line.level);
    out += " msg=";
    append_logfmt_text(out, line.message);
    const auto append = [&](std::string_view key, const Value& value) {
        out += ' ';
        append_logfmt_text(out, key);
        out += '=';
        append_logfmt_text(out, plain_text(value));
    };
    if (style.pid != 0) append("pid", style.pid);
    for (const auto& field : line.fields) append(field.key, field.value);
}

// ---- JSON ---------------------------------------------------------------------------------------------------

std::string json_double(double number) {
    if (!std::isfinite(number)) return "\"!ERROR:json: unsupported value: " + go_float(number) + '"';
    auto out = go_float(number, -6, 21);
    if (const auto e = out.find("e-0"); e != std::string::npos)
        out.erase(e + 2, 1);  // encoding/json writes e-7
    return out;
}

std::string json_value(const Value& value) {
    if (std::holds_alternative<std::monostate>(value.kind())) return "null";
    if (const auto* number = std::get_if<double>(&value.kind())) return json_double(*number);
    if (is_integer(value) || std::holds_alternative<bool>(value.kind())) return plain_text(value);
    std::string out;
    json_quote(out, plain_text(value));
    return out;
}

std::string rfc3339(LogTime time) {
    auto decimals = fraction(time, 9);
    decimals.erase(decimals.find_last_not_of(".0") + 1);
    auto zone = local_time(time, "%z");
    return local_time(time, "%FT%T") + decimals + (zone == "+0000" ? "Z" : zone.insert(3, ":"));
}

void render_json(std::string& out, const Line& line, const Style& style) {
    out += R"({"t":")";
    out += rfc3339(line.time);
    out += R"(","lvl":")";
    out += level_name(line.level);
    out += R"(","msg":)";
    json_quote(out, line.message);
    const auto append = [&](std::string_view key, const Value& value) {
        out += ',';
        json_quote(out, key);
        out += ':';
        out += json_value(value);
    };
    if (style.pid != 0) append("pid", style.pid);
    for (const auto& field : line.fields) append(field.key, field.value);
    out += '}';
}

// ---- terminal -----------------------------------------------------------------------------------------------

std::string terminal_text(std::string_view text) {
    const auto needs_escape = [](char c) { return (c <= '"' && c != ' ') || c > '~'; };
    if (std::ranges::any_of(text, needs_escape)) return go_quote(text);
    return text.find_first_of(" =") == std::string_view::npos ? std::string{text}
                                                              : '"' + std::string{text} + '"';
}

// Go keeps the line breaks of a message. But a message may hold text from a client, which could then forge a
// line.
std::string terminal_message(std::string_view text) {
    const auto needs_escape = [](char c) { return (c < ' ' && c != '\t') || c > '~' || c == '='; };
    return std::ranges::any_of(text, needs_escape) ? go_quote(text) : std::string{text};
}

std::string terminal_value(const Value& value) {
    if (const auto* number = std::get_if<double>(&value.kind()); number != nullptr && std::isfinite(*number)) {
        std::array<char, 400> digits{};  // enough for the largest double
        return {digits.data(),
                std::to_chars(digits.begin(), digits.end(), *number, std::chars_format::fixed, 3).ptr};
    }
    auto text = plain_text(value);
    if (!is_integer(value)) return terminal_text(text);
    // Integers of six digits or more are grouped: 1,234,567.
    const std::size_t sign = text.starts_with('-') ? 1 : 0;
    if (text.size() - sign < 6) return text;
    for (auto at = text.size(); at > sign + 3; at -= 3) text.insert(at - 3, 1, ',');
    return text;
}

std::string_view color_of(Level level) noexcept {
    constexpr std::array colors{"\x1b[34m", "\x1b[36m", "\x1b[32m", "\x1b[33m", "\x1b[31m", "\x1b[35m"};
    return colors[static_cast<std::size_t>(level)];
}

std::string_view aligned_name(Level level) noexcept {
    constexpr std::array<std::string_view, 6> names{"TRACE", "DEBUG", "INFO ", "WARN ", "ERROR", "CRIT "};
    return names[static_cast<std::size_t>(level)];
}

void render_terminal(std::string& out, const Line& line, const Style& style, TerminalPadding& padding) {
    const auto color = style.color ? color_of(line.level) : std::string_view{};
    const std::string_view plain = style.color ? "\x1b[0m" : "";
    out += color;
    out += aligned_name(line.level);
    out += plain;
    out += local_time(line.time, "[%m-%d|%T") + fraction(line.time, 3) + "] ";
    const auto message = terminal_message(line.message);
    out += message;
    const bool any_field = style.pid != 0 || !line.fields.empty();
    if (any_field && message.size() < message_column) out.append(message_column - message.size(), ' ');

    const auto append = [&](std::string_view key, const Value& value, bool last) {
        out += ' ';
        out += color;
        out += terminal_text(key);
        out += plain;
        out += '=';
        const auto text = terminal_value(value);
        const auto width = text::count_characters(text);
        auto known = padding.find(key);
        if (known == padding.end()) known = padding.emplace(std::string{key}, 0).first;
        if (known->second < width && width <= widest_padding) known->second = width;
        out += text;
        if (!last && known->second > width) out.append(known->second - width, ' ');
    };
    if (style.pid != 0) append("pid", style.pid, line.fields.empty());
    for (std::size_t i = 0; i < line.fields.size(); ++i)
        append(line.fields[i].key, line.fields[i].value, i + 1 == line.fields.size());
}

// ---- all formats --------------------------------------------------------------------------------------------

constexpr std::size_t longest_value = 8192;

// Any text may come from a client or a node, except the effective configuration.
bool is_too_long(const Field& field) {
    const auto* text = std::get_if<std::string_view>(&field.value.kind());
    return text != nullptr && text->size() > longest_value && field.key != "config";
}

std::string cut_text(std::string_view text) {
    return std::string{text::cut(text, longest_value)} + "... (" + std::to_string(text.size()) + " bytes)";
}

void render_whole(std::string& out, const Line& line, const Style& style, TerminalPadding& padding) {
    if (style.format == Format::json || style.format == Format::jsonms)
        render_json(out, line, style);
    else if (style.format == Format::terminal || (style.format == Format::text && style.color))
        render_terminal(out, line, style, padding);
    else
        render_logfmt(out, line, style);
    out += '\n';
}

}  // namespace

std::string_view level_name(Level level) noexcept {
    constexpr std::array<std::string_view, 6> names{"trace", "debug", "info", "warn", "error", "crit"};
    return names[static_cast<std::size_t>(level)];
}

void render(std::string& out, const Line& line, const Style& style, TerminalPadding& padding) {
    if (std::ranges::none_of(line.fields, is_too_long)) return render_whole(out, line, style, padding);
    std::vector<Field> fields(line.fields.begin(), line.fields.end());
    std::deque<std::string> texts;  // a Value does not own its text
    for (auto& field : fields)
        if (is_too_long(field))
            field.value = texts.emplace_back(cut_text(std::get<std::string_view>(field.value.kind())));
    render_whole(out, {line.time, line.level, line.message, fields}, style, padding);
}

}  // namespace conductor::logging
