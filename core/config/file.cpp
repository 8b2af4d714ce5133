#include "core/config/file.hpp"

#include <algorithm>

#include "core/config/raw_value.hpp"
#include "core/config/tables.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/near_name.hpp"

namespace conductor::config {
namespace {

std::string expected_value(const Option& option) {
    switch (option.type) {
        case Type::boolean:
            return "true or false";
        case Type::integer:
            return "an integer";
        case Type::count:
            return "an integer, 0 or more";
        case Type::duration:
            return "a duration in quotes, like \"500ms\"";
        case Type::duration_or_auto:
            return "\"auto\" or a duration in quotes, like \"500ms\"";
        case Type::seconds:
            return "seconds as an integer, or a duration in quotes, like \"1m30s\"";
        case Type::size:
            return "bytes as an integer, or a size in quotes, like \"64MiB\"";
        case Type::list:
            return "an array of strings";
        case Type::text:
        case Type::choice:
            break;
    }
    return "a string";
}

bool takes_integer(Type type) noexcept {
    return type == Type::integer || type == Type::count || type == Type::seconds || type == Type::size;
}
bool takes_text(Type type) noexcept {
    return type != Type::integer && type != Type::count && type != Type::boolean;
}

class Reader {
public:
    explicit Reader(FileContents& into) : into_{into} {}

    void read(const TomlTable& table, const std::string& prefix) {
        for (const auto& entry : table.entries) {
            const auto key = prefix + entry.key;
            if (read_special_table(into_, key, entry)) continue;
            if (const auto* option = option_of(key))
                read_option(*option, entry);
            else if (is_fork_override(key))
                read_fork_override(key, entry.node);
            else if (const auto* inner = entry.node.as<TomlTable>(); inner != nullptr && is_option_table(key))
                read(*inner, key + ".");
            else
                unknown(key, entry);
        }
    }

private:
    static const Option* option_of(const std::string& key) {
        const auto found =
            std::ranges::find_if(options(), [&](const Option& o) { return file_key_of(o) == key; });
        return found == options().end() ? nullptr : &*found;
    }

    static bool is_option_table(const std::string& key) {
        return std::ranges::any_of(options(),
                                   [&](const Option& o) { return file_key_of(o).starts_with(key + "."); });
    }

    void read_fork_override(const std::string& key, const TomlNode& node) {
        std::string written;
        if (const auto* number = node.as<std::int64_t>()) written = std::to_string(*number);
        if (node.as<bool>() != nullptr) written = "true";
        if (const auto why = add_fork_override(into_.forks, key, written); !why.empty())
            into_.problems.push_back(to_string(node.place) + ": " + key + ": " + why);
    }

    void unknown(const std::string& key, const TomlEntry& entry) {
        const auto& place = entry.key_place;
        if (entry.node.as<TomlTable>() != nullptr) into_.incomplete = true;  // its keys are lost
        std::vector<std::string> names{"health", "observers", "driver", "transfer", "endpoints"};
        for (const auto& option : options())
            if (auto name = file_key_of(option); !name.empty()) names.push_back(std::move(name));
        // `network` and `paused` are tables in a file, so these two options have other keys.
        const auto* flag = find_option(key);
        const auto renamed = flag == nullptr ? std::string{} : file_key_of(*flag);
        into_.rejected.insert(renamed.empty() ? near_name(key, names).value_or("") : renamed);
        into_.problems.push_back(
            to_string(place) + ": unknown key " + go_quote(key) +
            (renamed.empty() ? suggestion(key, names) : "; in a file that is " + go_quote(renamed)));
    }

    void report(const Option& option, const Place& place, const std::string& problem) {
        into_.rejected.insert(file_key_of(option));
        into_.problems.push_back(to_string(place) + ": " + file_key_of(option) + ": " + problem);
    }

    void read_option(const Option& option, const TomlEntry& entry) {
        const auto& node = entry.node;
        const auto keep = [&](Value value) {
            const auto origin = to_string(node.place) + ": " + file_key_of(option);
            const auto* items = std::get_if<std::vector<std::string>>(&value);
            for (const auto& item : items != nullptr ? *items : std::vector{write_value(option, value)})
                if (auto problem = file_value_problem(option, origin, item); !problem.empty())
                    into_.doubts.push_back({origin, std::move(problem)});
            into_.options.push_back({&option, std::move(value), Source::file, origin});
        };
        const auto wrong = [&](const TomlNode& at) {
            report(option, at.place, "expected " + expected_value(option) + ", got " + std::string{at.kind()});
        };
        if (const auto* items = node.as<TomlArray>(); items != nullptr && option.type == Type::list) {
            std::vector<std::string> strings;
            for (const auto& item : *items) {
                const auto* written = item.as<std::string>();
                if (written == nullptr) return wrong(item);
                strings.push_back(*written);
            }
            return keep(Value{std::move(strings)});
        }
        if (const auto* flag = node.as<bool>(); flag != nullptr && option.type == Type::boolean)
            return keep(Value{*flag});

        std::string text;
        if (const auto* number = node.as<std::int64_t>(); number != nullptr && takes_integer(option.type))
            text = std::to_string(*number);
        else if (const auto* written = node.as<std::string>(); written != nullptr && takes_text(option.type))
            text = option.type == Type::text || option.type == Type::list ? *written : masked_urls(*written);
        else
            return wrong(node);
        auto value = parse_value(option, text);
        if (!value) {
            const auto& reason = value.error().reason;
            const bool lists_choices = option.type == Type::choice;
            return report(
                option, node.place,
                lists_choices ? reason : go_quote(text) + " is not " + expected_value(option) + ": " + reason);
        }
        keep(std::move(*value));
    }

    FileContents& into_;
};

}  // namespace

void read_file(FileContents& into, std::string_view text, const std::string& file) {
    const auto table = parse_toml(text, file);
    if (!table) {
        into.incomplete = true;
        into.problems.push_back(table.error().text);
        return;
    }
    Reader{into}.read(*table, "");
}

}  // namespace conductor::config
