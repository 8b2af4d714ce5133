#include "core/tools/conductorctl/monitor/config_file.hpp"

#include <yaml.h>

#include <algorithm>

#include "core/config/load.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/stray_syntax.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl::monitor {

namespace {

constexpr std::size_t largest_yaml_file = std::size_t{256} << 10U;

class YamlParser {
public:
    explicit YamlParser(const std::string& content) : content_{content} {
        if (::yaml_parser_initialize(&parser_) == 0) throw std::bad_alloc{};
        ::yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(content.data()),
                                       content.size());
    }
    ~YamlParser() { ::yaml_parser_delete(&parser_); }
    YamlParser(const YamlParser&) = delete;
    YamlParser& operator=(const YamlParser&) = delete;

    [[nodiscard]] yaml_parser_t* get() { return &parser_; }
    [[nodiscard]] std::string problem() const {
        return parser_.problem != nullptr ? parser_.problem : "out of memory";
    }
    [[nodiscard]] bool cannot_decode() const { return parser_.error == YAML_READER_ERROR; }
    /// For an error in the encoding, libyaml gives only the offset.
    [[nodiscard]] std::size_t problem_line() const {
        if (!cannot_decode()) return parser_.problem_mark.line + 1;
        return static_cast<std::size_t>(std::ranges::count(content_.substr(0, parser_.problem_offset), '\n')) +
               1;
    }

private:
    std::string_view content_;
    yaml_parser_t parser_{};
};

class ConfigReader {
public:
    explicit ConfigReader(std::string path) : path_{std::move(path)} {
        const auto content = value_or_fail(config::read_text_file(path_, largest_yaml_file), exit_usage).text;
        check_structure(content);
        YamlParser parser{content};
        if (::yaml_parser_load(parser.get(), &document_) == 0)
            fail({.line = parser.problem_line()},
                 "invalid YAML: " + parser.problem() +
                     (parser.cannot_decode() ? "; save the file as UTF-8" : ""));
    }
    ~ConfigReader() { ::yaml_document_delete(&document_); }
    ConfigReader(const ConfigReader&) = delete;
    ConfigReader& operator=(const ConfigReader&) = delete;

    Config read(const std::string& ca) {
        auto top = section({.node = ::yaml_document_get_root_node(&document_)},
                           {"log_level", "dry_run", "metrics", "healthz", "poll_interval",
                            "node_state_expiration", "rpc_timeout", "nodes"});
        config_.log_level = level(top["log_level"]);
        config_.metrics = listener(top["metrics"]);
        config_.healthz = listener(top["healthz"]);
        read_time(top["poll_interval"], config_.poll_interval);
        read_time(top["node_state_expiration"], config_.state_expiration);
        read_time(top["rpc_timeout"], config_.rpc_timeout);
        for (const auto& [name, node] : entries(top["nodes"])) {
            const auto address = section(node, {"rpc_address"})["rpc_address"];
            if (scalar(address).empty()) fail(node, "node [" + name + "] rpc address is missing");
            const auto endpoint = http::read_endpoint(scalar(address), ca);
            if (!endpoint) fail(address, address.key + ": " + endpoint.error().text);
            if (has_placeholder(scalar(address)))
                config_.placeholders.push_back(place_of(address) + address.key);
            config_.nodes.emplace(name, *endpoint);
        }
        if (config_.nodes.empty()) fail(top["nodes"], "no nodes configured");
        return config_;
    }

private:
    struct Entry {
        const yaml_node_t* node{nullptr};  ///< null: the key is absent
        std::string key{};                 ///< `metrics.port`
        std::size_t line{1};
    };
    using Entries = std::map<std::string, Entry>;

    [[nodiscard]] std::string place_of(const Entry& entry) const {
        return path_ + ":" + std::to_string(entry.line) + ": ";
    }
    [[noreturn]] void fail(const Entry& entry, const std::string& why) const {
        throw CommandError{place_of(entry) + why, {}, exit_usage};
    }

    // The time that libyaml needs grows with the square of the depth. Syntax errors are left to the loader.
    void check_structure(const std::string& content) {
        constexpr int deepest = 64;
        YamlParser parser{content};
        int depth = 0;
        int documents = 0;
        for (yaml_event_t event{}; ::yaml_parser_parse(parser.get(), &event) != 0;) {
            const auto type = event.type;
            const Entry place{.line = event.start_mark.line + 1};
            ::yaml_event_delete(&event);
            if (type == YAML_STREAM_END_EVENT) return;
            if (type == YAML_DOCUMENT_START_EVENT) ++documents;
            if (type == YAML_MAPPING_END_EVENT || type == YAML_SEQUENCE_END_EVENT) --depth;
            if (type != YAML_MAPPING_START_EVENT && type != YAML_SEQUENCE_START_EVENT) continue;
            if (documents > 1) return config_.unknown_keys.push_back(place_of(place) + "all keys after `---`");
            if (++depth > deepest) fail(place, "nested more than 64 levels deep");
        }
    }

    /// Empty for an absent key and for null.
    [[nodiscard]] std::string scalar(const Entry& entry) const {
        if (entry.node == nullptr) return {};
        if (entry.node->type != YAML_SCALAR_NODE) fail(entry, entry.key + " must be a single value");
        const auto& data = entry.node->data.scalar;
        std::string value{reinterpret_cast<const char*>(data.value), data.length};
        if (data.style == YAML_PLAIN_SCALAR_STYLE && (value == "~" || value == "null")) return {};
        return value;
    }

    Entries entries(const Entry& parent) {
        Entries out;
        if (parent.node == nullptr || (parent.node->type == YAML_SCALAR_NODE && scalar(parent).empty()))
            return out;
        if (parent.node->type != YAML_MAPPING_NODE)
            fail(parent,
                 (parent.key.empty() ? "the file" : parent.key) + " must consist of `key: value` pairs");
        const auto& pairs = parent.node->data.mapping.pairs;
        for (const auto* pair = pairs.start; pair != pairs.top; ++pair) {
            const auto* key = ::yaml_document_get_node(&document_, pair->key);
            const auto line = key->start_mark.line + 1;
            const auto name = scalar({key, "a key", line});
            const Entry entry{::yaml_document_get_node(&document_, pair->value),
                              parent.key.empty() ? name : parent.key + "." + name, line};
            if (!out.emplace(name, entry).second) fail(entry, entry.key + " appears twice");
        }
        return out;
    }

    // op-conductor-mon ignores unknown keys, so they are no error here.
    Entries section(const Entry& parent, const std::vector<std::string>& known) {
        auto out = entries(parent);
        if (const auto merged = out.extract("<<")) out.merge(entries(merged.mapped()));
        for (const auto& [name, entry] : out)
            if (std::ranges::count(known, name) == 0)
                config_.unknown_keys.push_back(place_of(entry) + entry.key);
        return out;
    }

    [[nodiscard]] logging::Level level(const Entry& entry) {
        using logging::Level;
        const std::map<std::string, Level> levels{
            {"", Level::debug},     {"trace", Level::trace}, {"debug", Level::debug}, {"info", Level::info},
            {"warn", Level::warn},  {"error", Level::error}, {"crit", Level::crit},   {"trce", Level::trace},
            {"dbug", Level::debug}, {"eror", Level::error}};
        const auto found = levels.find(text::lower(scalar(entry)));
        if (found != levels.end()) return found->second;
        config_.unknown_level = place_of(entry) + "log_level";  // op-conductor-mon goes on too
        return Level::info;
    }

    [[nodiscard]] bool flag(const Entry& entry) const {
        const auto value = text::lower(scalar(entry));
        if (value == "true" || value == "yes" || value == "on") return true;
        if (value.empty() || value == "false" || value == "no" || value == "off") return false;
        fail(entry, entry.key + " must be true or false");
    }

    std::optional<ListenAddress> listener(const Entry& entry) {
        auto keys = section(entry, {"enabled", "debug", "host", "port"});
        if (!flag(keys["enabled"])) return std::nullopt;
        if (scalar(keys["host"]).empty() || scalar(keys["port"]).empty())
            fail(entry, entry.key + " is enabled but host or port are missing");
        const auto port = text::to_integer<std::uint16_t>(scalar(keys["port"]));
        if (!port) fail(keys["port"], entry.key + ".port must be a number from 0 to 65535");
        return ListenAddress{scalar(keys["host"]), *port};
    }

    // As in Go, zero means "not set".
    void read_time(const Entry& entry, Duration& time) const {
        const auto value = scalar(entry);
        if (value.empty() || value == "0" || value == "0s") return;
        const auto parsed = read_duration(masked_urls(value));
        if (!parsed) fail(entry, entry.key + ": " + parsed.error().text);
        time = *parsed;
    }

    std::string path_;
    yaml_document_t document_{};
    Config config_;
};

}  // namespace

Config read_config(const std::string& path, const std::string& ca) {
    return ConfigReader{path}.read(ca);
}

}  // namespace conductor::conductorctl::monitor
