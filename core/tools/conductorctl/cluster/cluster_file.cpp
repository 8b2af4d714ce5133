#include "core/tools/conductorctl/cluster/cluster_file.hpp"

#include <algorithm>
#include <filesystem>

#include "core/config/load.hpp"
#include "core/config/raw_value.hpp"
#include "core/config/toml.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/near_name.hpp"
#include "core/lib/base/stray_syntax.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/url.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"

namespace conductor::conductorctl {
namespace {

using config::TomlEntry;
using config::TomlTable;

std::string place_of(const TomlEntry& entry) {
    return to_string(entry.key_place) + ": " + entry.key;
}

CommandError file_error(const TomlEntry& entry, const std::string& problem) {
    return CommandError{place_of(entry) + ": " + problem, {}, exit_usage};
}

template <class T>
const T& typed_value(const TomlEntry& entry, std::string_view expected) {
    if (const auto* value = entry.node.as<T>()) return *value;
    throw file_error(entry, "expected " + std::string{expected} + ", found " + std::string{entry.node.kind()});
}

std::string string_at(const TomlTable& table, std::string_view key) {
    const auto* entry = table.find(key);
    return entry == nullptr ? "" : std::string{text::trim(typed_value<std::string>(*entry, "a string"))};
}

std::vector<std::string> keys_of(const TomlTable& table) {
    std::vector<std::string> out;
    out.reserve(table.entries.size());
    for (const auto& entry : table.entries) out.push_back(entry.key);
    return out;
}

// Other tools keep their own keys in this file. Only a key that resembles an absent one is an error.
void check_keys(const Context& context, const TomlTable& table, const std::vector<std::string>& known) {
    for (const auto& entry : table.entries) {
        if (std::ranges::count(known, entry.key) > 0) continue;
        const auto near = near_name(text::lower(entry.key), known);
        if (near && table.find(*near) == nullptr && text::lower(entry.key).front() == near->front())
            throw file_error(entry, "unknown key; did you mean " + go_quote(*near) + "?");
        context.warn(place_of(entry) + ": unknown key, ignored");
    }
}

TomlTable parse_cluster_file(const Context& context, const std::string& path) {
    const auto file = config::disk_files().read(path);
    if (!file)
        throw CommandError{"cluster file " + masked_urls(path) + ": " + file.error().text, {}, exit_usage};
    auto root = value_or_fail(config::parse_toml(file->text, path), exit_usage);
    check_keys(context, root, {"cert_path", "networks", "sequencers"});
    const auto* sequencers = root.find("sequencers");
    if (sequencers == nullptr || typed_value<TomlTable>(*sequencers, "tables [sequencers.ID]").entries.empty())
        throw CommandError{path + " has no table [sequencers.ID]", {}, exit_usage};
    return root;
}

const TomlTable& sequencer_tables(const TomlTable& root) {
    return *root.find("sequencers")->node.as<TomlTable>();
}

std::vector<FileNetwork> networks_in(const Context& context, const TomlTable& root) {
    std::vector<FileNetwork> out;
    const auto* networks = root.find("networks");
    if (networks == nullptr) return out;
    for (const auto& entry : typed_value<TomlTable>(*networks, "tables [networks.NAME]").entries) {
        const auto* list = typed_value<TomlTable>(entry, "a table").find("sequencers");
        if (list == nullptr) throw file_error(entry, "the key sequencers is missing");
        check_keys(context, *entry.node.as<TomlTable>(),
                   {"sequencers", "cert_path", "token_file", "client_cert", "client_key"});
        FileNetwork network{entry.key};
        for (const auto& item : typed_value<config::TomlArray>(*list, "a list of ids")) {
            const auto* id = item.as<std::string>();
            if (id == nullptr)
                throw file_error(*list, "expected ids in quotes, found " + std::string{item.kind()});
            network.ids.push_back(*id);
        }
        out.push_back(std::move(network));
    }
    return out;
}

std::vector<std::string> ids_of_network(const Context& context, const TomlTable& root, const std::string& path,
                                        const std::string& wanted) {
    const auto networks = networks_in(context, root);
    auto defined = keys_of(sequencer_tables(root));
    if (networks.empty() && wanted.empty()) return defined;
    const auto* tables = networks.empty() ? nullptr : root.find("networks")->node.as<TomlTable>();
    const auto names = tables == nullptr ? std::vector<std::string>{} : keys_of(*tables);
    if (wanted.empty() && networks.size() > 1)
        throw CommandError{path + " has several networks: " + text::join(names, ", "),
                           "Choose one with --network NAME.", exit_usage};
    const auto network =
        wanted.empty() ? networks.begin() : std::ranges::find(networks, wanted, &FileNetwork::name);
    if (tables == nullptr || network == networks.end())
        throw CommandError{
            path + " has no network " + go_quote(wanted) + "; " + suggestion(wanted, names), {}, exit_usage};

    const auto& entry = *tables->find(network->name);
    if (network->ids.empty()) throw file_error(entry, "it has no sequencers");
    for (const auto& id : network->ids) {
        if (std::ranges::count(defined, id) == 0)
            throw file_error(entry, "there is no table [sequencers." + id + "]; " + suggestion(id, defined));
        if (std::ranges::count(network->ids, id) > 1) throw file_error(entry, id + " is listed twice");
    }
    return network->ids;
}

FileMember read_file_member(const Context& context, const TomlEntry& entry, const std::string& certificates) {
    const auto& table = typed_value<TomlTable>(entry, "a table");
    check_keys(context, table,
               {"raft_addr", "conductor_rpc_url", "node_rpc_url", "voting", "builder_rpc_url",
                "rollup_boost_rpc_url", "rollup_boost_debug_rpc_url"});
    const auto endpoint = [&](std::string_view key) -> std::optional<http::Endpoint> {
        const auto url = string_at(table, key);
        if (url.empty()) return std::nullopt;
        return endpoint_of(url, certificates, place_of(*table.find(key)));
    };
    for (const auto& [key, place, node] : table.entries)
        if (const auto* value = node.as<std::string>(); value != nullptr && has_placeholder(*value))
            context.warn(text::concat(to_string(place), ": ", key, ": a placeholder was not replaced"));
    const auto rpc = endpoint("conductor_rpc_url");
    if (!rpc) throw file_error(entry, "the key conductor_rpc_url is missing");
    // Only a change of members needs this key, so a mistake in it must not block `status` in an incident.
    auto address = string_at(table, "raft_addr");
    std::optional<CommandError> address_error;
    try {
        if (!address.empty()) check_raft_address(address, place_of(*table.find("raft_addr")));
    } catch (const CommandError& error) {
        context.warn(error.what());
        address_error = error;
        address.clear();
    }
    const auto* voting = table.find("voting");
    return {entry.key,
            address,
            voting == nullptr || typed_value<bool>(*voting, "true or false"),
            *rpc,
            endpoint("node_rpc_url"),
            endpoint("builder_rpc_url"),
            endpoint("rollup_boost_debug_rpc_url"),
            address_error};
}

std::optional<std::string> path_at(const TomlTable& table, std::string_view key, const std::string& file) {
    const auto path = string_at(table, key);
    if (path.empty()) return std::nullopt;
    return (std::filesystem::path{file}.parent_path() / path).lexically_normal();
}

// A flag wins over the network's own keys. A variable does not, because it may be meant for another chain.
void read_credentials(const Context& context, const TomlTable& network, ClusterFile& file) {
    if (const auto own = path_at(network, "cert_path", file.path); own && !context.is_typed("--cert")) {
        file.certificates = *own;
        file.own_authority = true;
    }
    if (context.is_typed("--token-file") || context.is_typed("--client-cert")) return;
    file.credentials = {path_at(network, "token_file", file.path), path_at(network, "client_cert", file.path),
                        path_at(network, "client_key", file.path)};
}

}  // namespace

const FileMember* ClusterFile::find(const std::string& id) const {
    const auto found = std::ranges::find(members, id, &FileMember::id);
    return found == members.end() ? nullptr : &*found;
}

ClusterFile read_cluster_file(const Context& context) {
    ClusterFile file{cluster_file_path(context), context.value("--cert")};
    if (file.path.empty()) return file;
    const auto root = parse_cluster_file(context, file.path);
    if (file.certificates.empty()) file.certificates = path_at(root, "cert_path", file.path).value_or("");
    for (const auto& network : networks_in(context, root)) file.networks.push_back(network.name);
    file.network = file.networks.size() == 1 ? file.networks.front() : context.value("--network");
    const auto ids = ids_of_network(context, root, file.path, context.value("--network"));
    if (!file.network.empty())
        read_credentials(context,
                         *root.find("networks")->node.as<TomlTable>()->find(file.network)->node.as<TomlTable>(),
                         file);
    for (const auto& id : ids) {
        const auto& entry = *sequencer_tables(root).find(id);
        auto member = read_file_member(context, entry, file.certificates);
        for (const auto& other : file.members) {
            if (other.conductor.url == member.conductor.url)
                throw file_error(entry, "it has the same conductor_rpc_url as " + other.id);
            if (!other.raft_address.empty() && other.raft_address == member.raft_address)
                throw file_error(entry, "it has the same raft_addr as " + other.id);
        }
        file.members.push_back(std::move(member));
    }
    // With an https URL this was an error already.
    if (!context.has("--cert") && !file.own_authority && !file.certificates.empty() &&
        !config::disk_files().exists(file.certificates))
        context.warn(place_of(*root.find("cert_path")) + ": " + file.certificates + " does not exist");
    return file;
}

std::vector<FileNetwork> read_networks(const Context& context) {
    const auto path = cluster_file_path(context);
    if (path.empty())
        throw CommandError{"no cluster file is given", "conductorctl networks --cluster FILE", exit_usage};
    return networks_in(context, parse_cluster_file(context, path));
}

std::vector<std::string> urls_in_list(std::string_view list) {
    const auto parsed = [](std::string_view url, std::string& whole) {
        whole = text::concat(url.find("://") == std::string_view::npos ? "http://" : "", text::trim(url));
        return parse_url(whole);
    };
    std::vector<std::string> urls;
    for (const auto group : split_before_urls(list)) {
        const auto first = urls.size();
        for (const auto part : text::split(group, ',')) {
            if (urls.size() > first) {
                std::string left_text;
                std::string right_text;
                const auto left = parsed(urls.back(), left_text);
                const auto right = parsed(part, right_text);
                // In doubt the parts are joined: a part of a secret must not be looked up as a host.
                const auto rest = group.substr(static_cast<std::size_t>(part.data() - group.data()));
                const bool in_password = !left.user_info && rest.find('@') != std::string_view::npos;
                const bool in_target = (left.path.size() > 1 || left.query) && !right.port;
                if (in_password || in_target || left.fault != UrlFault::none) {
                    urls.back().append(",").append(part);
                    continue;
                }
            }
            urls.emplace_back(part);
        }
        if (group.empty()) urls.emplace_back();
    }
    for (auto& url : urls) url = std::string{text::trim(url)};
    return urls;
}

http::Endpoint endpoint_of(const std::string& url, const std::string& certificates, const std::string& source) {
    auto endpoint =
        http::read_endpoint(url.find("://") == std::string::npos ? "http://" + url : url, certificates);
    if (!endpoint) throw CommandError{source + ": " + endpoint.error().text, {}, exit_usage};
    return std::move(*endpoint);
}

void check_raft_address(const std::string& address, const std::string& source) {
    const auto parts = transport::split_address(address);
    if (!parts || address.find_first_of("/ @") != std::string::npos)
        throw CommandError{
            source + ": " + config::quoted_value(address) + " is not host:port, such as 10.0.0.4:50050",
            {},
            exit_usage};
    if (parts->host == "0.0.0.0" || parts->host == "::")
        throw CommandError{source + ": other members cannot connect to " + address,
                           "Use the host's own address.", exit_usage};
}

}  // namespace conductor::conductorctl
