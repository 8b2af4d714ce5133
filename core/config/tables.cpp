#include "core/config/tables.hpp"

#include <algorithm>

#include "core/config/addresses.hpp"
#include "core/config/raw_value.hpp"
#include "core/lib/base/go_duration.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/near_name.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::config {
namespace {

// Reads the keys of one table. finish() reports the keys that were not read as unknown.
class TableReader {
public:
    /// `subject` is the prefix of each error: `health "data-disk"`.
    TableReader(FileContents& into, std::string subject, const TomlTable& table, const Place& place)
        : into_{into}, subject_{std::move(subject)}, table_{table}, place_{place} {}

    void rename(std::string subject) { subject_ = std::move(subject); }

    void report(const Place& place, const std::string& text) {
        into_.problems.push_back(to_string(place) + ": " + subject_ + ": " + text);
    }

    const TomlNode* take(const std::string& key) {
        known_.push_back(key);
        const auto* entry = table_.find(key);
        return entry == nullptr ? nullptr : &entry->node;
    }

    template <class T>
    const T* take(const std::string& key, std::string_view wanted) {
        const auto* node = take(key);
        if (node == nullptr) return nullptr;
        const auto* value = node->as<T>();
        if (value == nullptr)
            report(node->place,
                   key + ": expected " + std::string{wanted} + ", got " + std::string{node->kind()});
        return value;
    }

    std::string text(const std::string& key, bool required) {
        if (required && table_.find(key) == nullptr) report(place_, "missing " + go_quote(key));
        const auto* value = take<std::string>(key, "a string");
        if (value == nullptr) return {};
        if (required && value->empty()) report(table_.find(key)->node.place, key + ": must not be empty");
        const auto origin = to_string(table_.find(key)->node.place) + ": " + subject_ + ": " + key;
        if (auto problem = file_value_problem({key, Type::text, "", ""}, origin, *value); !problem.empty())
            into_.doubts.push_back({{}, std::move(problem)});
        return *value;
    }

    std::string url() {
        auto value = text("url", true);
        if (const auto error = url_error(value); !value.empty() && !error.empty())
            report(table_.find("url")->node.place, "url: " + error);
        return value;
    }

    std::optional<std::string> one_of(const std::string& key, const std::vector<std::string>& choices) {
        const auto* value = take<std::string>(key, "a string");
        if (value == nullptr) return std::nullopt;
        if (std::ranges::find(choices, *value) != choices.end()) return *value;
        std::string all;
        for (const auto& choice : choices) all += (all.empty() ? "" : ", ") + go_quote(choice);
        report(table_.find(key)->node.place, key + ": " + go_quote(*value) + " is not one of " + all);
        return std::nullopt;
    }

    std::optional<Duration> duration(const std::string& key) {
        const auto* value = take<std::string>(key, "a duration in quotes, like \"500ms\"");
        if (value == nullptr) return std::nullopt;
        const auto read = parse_go_duration(*value);
        if (read && read->count() > 0) return std::min(*read, longest_duration);
        report(table_.find(key)->node.place, key + ": " + go_quote(*value) + " is not a duration above 0");
        return std::nullopt;
    }

    std::optional<std::uint64_t> count(const std::string& key) {
        const auto* value = take<std::int64_t>(key, "an integer");
        if (value == nullptr) return std::nullopt;
        if (*value >= 1) return static_cast<std::uint64_t>(*value);
        report(table_.find(key)->node.place, key + ": must be 1 or more");
        return std::nullopt;
    }

    void finish() {
        for (const auto& entry : table_.entries) {
            if (std::ranges::find(known_, entry.key) != known_.end()) continue;
            report(entry.key_place, "unknown option " + go_quote(entry.key) +
                                        suggestion(entry.key, known_, ";") +
                                        " it accepts: " + text::join(known_));
        }
    }

private:
    FileContents& into_;
    std::string subject_;
    const TomlTable& table_;
    Place place_;
    std::vector<std::string> known_;
};

// The last keys of every table that names a plugin.
void read_library_keys(TableReader& reader, const TomlTable& table, PluginInstance& out) {
    if (const auto* sum = reader.take<std::string>("sha256", "a string")) {
        const bool hex = sum->size() == 64 && sum->find_first_not_of("0123456789abcdef") == std::string::npos;
        if (!hex) reader.report(table.find("sha256")->node.place, "sha256: expected 64 digits 0-9, a-f");
        out.sha256 = *sum;
    }
    if (const auto* options = reader.take<TomlTable>("options", "a table")) out.options = *options;
    reader.finish();
}

PluginInstance read_instance(FileContents& into, std::string_view kind, const TomlTable& table,
                             const Place& place) {
    PluginInstance out;
    out.place = place;
    TableReader reader{into, std::string{kind}, table, place};
    const bool is_health = kind == "health";
    const bool one_of_many = is_health || kind == "observers";
    out.name = reader.text("name", one_of_many);
    if (!one_of_many && out.name.empty()) out.name = kind;
    reader.rename(std::string{kind} + " " + go_quote(out.name));
    if (out.name.size() > 63 ||
        out.name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") != std::string::npos)
        reader.report(place, "a name has 1 to 63 of a-z, 0-9 and -");
    out.plugin = reader.text("plugin", true);
    if (const auto* entry = table.find("plugin")) out.plugin_place = entry->node.place;
    out.timeout = reader.duration("timeout");
    if (is_health) {
        out.role = reader.one_of("role", {"gate", "advice"}).value_or("gate");
        out.interval = reader.duration("interval");
        out.on_unknown = reader.one_of("on_unknown", {"hold", "unhealthy", "healthy"});
        if (out.on_unknown == "healthy" && out.role == "gate")
            reader.report(table.find("on_unknown")->node.place,
                          "on_unknown: \"healthy\" needs role = \"advice\"");
        out.hold_for = reader.duration("hold_for");
        out.fault_cooldown = reader.duration("fault_cooldown");
        out.failures_to_unhealthy = reader.count("failures_to_unhealthy");
        out.successes_to_healthy = reader.count("successes_to_healthy");
    }
    read_library_keys(reader, table, out);
    return out;
}

void wrong_shape(FileContents& into, const std::string& key, const TomlNode& node, std::string_view wanted) {
    into.problems.push_back(to_string(node.place) + ": " + key + ": expected " + std::string{wanted} +
                            ", got " + std::string{node.kind()});
}

// The elements of an array of tables. Reports any other type.
std::vector<const TomlNode*> tables_of(FileContents& into, const std::string& key, const TomlNode& node) {
    std::vector<const TomlNode*> out;
    const auto wanted = "tables, [[" + key + "]]";
    const auto* items = node.as<TomlArray>();
    if (items == nullptr) {
        wrong_shape(into, key, node, wanted);
        return out;
    }
    for (const auto& item : *items)
        if (item.as<TomlTable>() != nullptr)
            out.push_back(&item);
        else
            wrong_shape(into, key, item, wanted);
    return out;
}

void read_many(FileContents& into, std::vector<PluginInstance>& target, const std::string& key,
               const TomlNode& node) {
    for (const auto* item : tables_of(into, key, node)) {
        auto instance = read_instance(into, key, *item->as<TomlTable>(), item->place);
        const auto same = std::ranges::find(target, instance.name, &PluginInstance::name);
        // The plugin host refuses a second advisory check or observer, because a start only leaves that out.
        if (same != target.end() && !instance.name.empty() && key == "health" && instance.role == "gate")
            into.problems.push_back(text::concat(to_string(item->place), ": ", key, " ",
                                                 go_quote(instance.name), ": the name is taken, see ",
                                                 to_string(same->place)));
        target.push_back(std::move(instance));
    }
}

void read_one(FileContents& into, std::optional<PluginInstance>& target, const std::string& key,
              const TomlNode& node) {
    const auto* table = node.as<TomlTable>();
    if (table == nullptr) return wrong_shape(into, key, node, "a table, [" + key + "]");
    target = read_instance(into, key, *table, node.place);
}

void read_endpoints(FileContents& into, const TomlNode& node) {
    const auto* table = node.as<TomlTable>();
    if (table == nullptr) return wrong_shape(into, "endpoints", node, "tables, [endpoints.NAME]");
    for (const auto& entry : table->entries) {
        const auto* inner = entry.node.as<TomlTable>();
        if (inner == nullptr) {
            wrong_shape(into, "endpoints." + entry.key, entry.node, "a table");
            continue;
        }
        TableReader reader{into, "endpoint " + go_quote(entry.key), *inner, entry.key_place};
        Endpoint endpoint{entry.key, reader.url(), {}, {}, {}, entry.key_place};
        endpoint.timeout = reader.duration("timeout");
        endpoint.ca = reader.text("ca", false);
        endpoint.cert = reader.text("cert", false);
        endpoint.key = reader.text("key", false);
        if (endpoint.cert.empty() && !endpoint.key.empty()) reader.report(entry.key_place, "key needs cert");
        endpoint.token_file = reader.text("token_file", false);
        reader.finish();
        if (const auto earlier = std::ranges::find(into.endpoints, endpoint.name, &Endpoint::name);
            earlier != into.endpoints.end()) {
            into.replaced_endpoints.push_back(text::concat(to_string(endpoint.place), ": endpoint ",
                                                           go_quote(endpoint.name), " replaces that of ",
                                                           to_string(earlier->place)));
            into.endpoints.erase(earlier);
        }
        into.endpoints.push_back(std::move(endpoint));
    }
}

void read_peers(FileContents& into, const TomlNode& node) {
    for (const auto* item : tables_of(into, "peers.rpc", node)) {
        const auto& table = *item->as<TomlTable>();
        TableReader reader{into, "peers.rpc", table, item->place};
        PeerRpc peer{reader.text("id", true), reader.url(), reader.text("ca", false),
                     reader.text("token_file", false)};
        if (!peer.id.empty() && std::ranges::find(into.peers, peer.id, &PeerRpc::id) != into.peers.end())
            reader.report(item->place, "id " + go_quote(peer.id) + " is listed twice");
        reader.finish();
        into.peers.push_back(std::move(peer));
    }
}

// A list of ids alone is an ordinary option.
bool has_tables(const TomlNode& node) {
    const auto* items = node.as<TomlArray>();
    return items != nullptr &&
           std::ranges::any_of(*items, [](const TomlNode& item) { return item.as<TomlTable>() != nullptr; });
}

// Sets the option to the ids, and keeps each table for the plugin that it names.
void read_profiles(FileContents& into, const std::string& key, const TomlNode& node) {
    std::vector<std::string> ids;
    for (const auto& item : *node.as<TomlArray>()) {
        if (const auto* id = item.as<std::string>()) {
            ids.push_back(*id);
        } else if (const auto* table = item.as<TomlTable>()) {
            TableReader reader{into, key, *table, item.place};
            PluginInstance instance;
            instance.place = item.place;
            instance.plugin = reader.text("plugin", true);
            if (const auto* entry = table->find("plugin")) instance.plugin_place = entry->node.place;
            instance.timeout = reader.duration("timeout");
            read_library_keys(reader, *table, instance);
            if (instance.plugin.empty()) continue;
            ids.push_back(instance.plugin);
            std::erase_if(into.profiles, [&](const PluginInstance& p) { return p.plugin == instance.plugin; });
            into.profiles.push_back(std::move(instance));
        } else {
            wrong_shape(into, key, item, "an id or a table");
        }
    }
    into.options.push_back(
        {find_option(key), Value{std::move(ids)}, Source::file, to_string(node.place) + ": " + key});
}

}  // namespace

bool read_special_table(FileContents& into, const std::string& key, const TomlEntry& entry) {
    if (key == "health")
        read_many(into, into.health, key, entry.node);
    else if (key == "observers")
        read_many(into, into.observers, key, entry.node);
    else if (key == "driver")
        read_one(into, into.driver, key, entry.node);
    else if (key == "transfer")
        read_one(into, into.transfer, key, entry.node);
    else if (key == "endpoints")
        read_endpoints(into, entry.node);
    else if (key == "peers.rpc")
        read_peers(into, entry.node);
    else if (key == "plugins.profiles" && has_tables(entry.node))
        read_profiles(into, key, entry.node);
    else
        return false;
    return true;
}

std::string suggestion(const std::string& wrong, const std::vector<std::string>& names, const char* otherwise) {
    const auto near = near_name(wrong, names);
    return near ? "; did you mean " + go_quote(*near) + "?" : otherwise;
}

}  // namespace conductor::config
