#include "core/daemon/startup/host_checks.hpp"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/address.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <cerrno>
#include <cstdio>
#include <filesystem>

#include "core/config/remedies.hpp"
#include "core/config/validate.hpp"
#include "core/daemon/cluster/peer_watch.hpp"
#include "core/daemon/cluster/raft_port.hpp"
#include "core/daemon/plugins/plugin_manager.hpp"
#include "core/daemon/security/lock_files.hpp"
#include "core/daemon/startup/part_options.hpp"
#include "core/daemon/startup/takeover_check.hpp"
#include "core/lib/base/text.hpp"
#include "core/opstack/bindings/flashblocks.hpp"
#include "core/opstack/bindings/node_endpoints.hpp"
#include "core/opstack/proxy/proxy.hpp"
#include "core/plugin/process/rehearsal.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/raft/transport/dial_errors.hpp"

namespace conductor::daemon {

namespace {

/// Checks only the syntax; the start resolves host names.
std::string fault_of_advertised(const std::string& address) {
    if (address.empty()) return {};
    const auto place = transport::split_address(address);
    if (!place) return transport::fault_of(address);
    boost::system::error_code is_name;
    const auto literal = boost::asio::ip::make_address(place->host, is_name);
    return !is_name && literal.is_unspecified() ? address + " is a wildcard, which other members cannot dial"
                                                : std::string{};
}

// RFC 1918, RFC 6598 and RFC 4193.
bool is_private(const boost::asio::ip::address& address) {
    if (address.is_v6()) return (address.to_v6().to_bytes()[0] & 0xFEU) == 0xFCU;
    const auto bytes = address.to_v4().to_bytes();
    return bytes[0] == 10 || (bytes[0] == 172 && bytes[1] / 16 == 1) || (bytes[0] == 192 && bytes[1] == 168) ||
           (bytes[0] == 100 && bytes[1] / 64 == 1);
}

// This check runs outside the unit, and perhaps without the container's volume. So another directory is no
// problem, only a note.
void note_sandbox(const std::filesystem::path& storage) {
    const auto directory = (storage / "").lexically_normal().string();
    if (directory.starts_with(text::concat(config::packaged_storage, "/"))) return;
    std::fprintf(stderr, "note: %s\n", config::storage_advice(storage.string()).c_str());
}

// The check of a service sees the data read-only. The kernel reports that only if the permissions suffice.
bool may_write(const std::filesystem::path& path) {
    return ::access(path.c_str(), R_OK | W_OK) == 0 || errno != EACCES;
}

/// The first file or directory that a start needs, and that this user lacks the rights for; empty if none.
std::string closed_data(const std::filesystem::path& data) {
    namespace fs = std::filesystem;
    const auto storage = data.parent_path();
    // The unit gives its own directory to its user at each start.
    if (!may_write(storage)) return storage.string().starts_with(config::packaged_storage) ? "" : storage;
    std::vector<fs::path> written{data, data / "lock", data / "index", data / "segments"};
    std::error_code error;
    for (fs::directory_iterator at{written.back(), error}, end; !error && at != end; at.increment(error))
        written.push_back(at->path());
    if (const auto closed = std::ranges::find_if_not(written, may_write); closed != written.end())
        return *closed;
    for (const auto* name : {"vote", "identity"})
        if (::access((data / name).c_str(), R_OK) != 0 && errno == EACCES) return data / name;
    return {};
}

// Many plugins check their options only when they are created. No check runs, and no observer gets an event.
Problems plugin_problems(const config::Settings& settings) {
    // This process stands for the daemon, so it keeps the variables and withholds them from a plugin's process.
    if (const auto dropped = plugin::Rehearsal{settings.values, settings.plugins}.drop_rights(); !dropped)
        return {dropped.error().text};
    // Both are leaked, because a plugin that hangs may still use them.
    static auto& core = *new boost::asio::io_context;
    static PluginManager* manager = nullptr;
    auto loaded = PluginManager::load(core, settings, std::make_shared<metrics::Metrics>("check"),
                                      PluginManager::Purpose::check);
    if (!loaded) return loaded.error();
    manager = loaded->release();
    Problems problems;
    manager->open([&problems](Problems found) {
        problems = std::move(found);
        manager->close([](bool) { core.stop(); });
    });
    const auto keep_running = boost::asio::make_work_guard(core);
    core.run();
    return problems;
}

}  // namespace

std::vector<std::string> listen_problems(const config::Resolved& values) {
    std::vector<std::string> problems;
    boost::asio::io_context context;
    for (const auto name : config::listen_options(values)) {
        const std::string host{text::trim(values.text(name), "[]")};
        boost::system::error_code error;
        const boost::asio::ip::tcp::endpoint any_port{boost::asio::ip::make_address(host, error), 0};
        if (error || (values.flag("check-config") && is_private(any_port.address()))) continue;
        boost::asio::ip::tcp::socket probe{context};
        probe.open(any_port.protocol(), error);
        probe.bind(any_port, error);
        if (error != boost::system::errc::address_not_available) continue;
        problems.push_back(values.origin(name) +
                           ": bind: cannot assign requested address: no interface of this host has " + host +
                           (name == "consensus.addr" ? advertise_hint : "; listen on 0.0.0.0"));
    }
    return problems;
}

std::vector<std::string> startup_problems(const config::Settings& settings, bool as_service) {
    if (!as_service) note_sandbox(settings.raft.storage_dir);
    auto problems = listen_problems(settings.values);
    for (const auto& problem : plugin_problems(settings))
        problems.push_back("failed to load plugins: " + problem);
    // From here on, this process has only the rights of the service's user.
    if (const auto& path = settings.values.text("config"); path.starts_with(config::packaged_configuration) &&
                                                           ::access(path.c_str(), R_OK) != 0 && errno == EACCES)
        problems.push_back(
            path + ": permission denied for " + plugin::own_account().shown() +
            config::configuration_advice(path, ::access(config::packaged_configuration, R_OK) == 0));
    const auto store = store_options(settings);
    if (const auto closed = as_service ? closed_data(store.directory) : ""; !closed.empty())
        problems.push_back(closed + ": permission denied for " + plugin::own_account().shown() + "; " +
                           config::storage_advice(settings.raft.storage_dir));
    else if (!as_service || may_write(settings.raft.storage_dir))
        std::ranges::copy(foresee_takeover(store, as_service), std::back_inserter(problems));
    if (const auto locks = read_lock_files(settings.values))
        log_warnings(*locks);
    else
        for (const auto& problem : locks.error()) problems.push_back(problem);
    if (const auto peers = address_book(settings); !peers) problems.push_back(peers.error().text);
    if (const auto fault = fault_of_advertised(settings.consensus.advertised); !fault.empty())
        problems.push_back("failed to initialize consensus: consensus.advertised: " + fault);
    if (const auto builder = opstack::relay_builder_options(settings); !builder)
        problems.push_back(builder.error().text);
    if (settings.values.flag("rpc.enable-proxy")) {
        for (const auto& problem : rpc::proxy_method_errors(settings.values.list("proxy.methods")))
            problems.push_back("failed to initialize rpc server: " + problem);
        if (const auto nodes = opstack::proxied_nodes(settings); !nodes)
            problems.push_back("failed to initialize rpc server: " + nodes.error().text);
    }
    return problems;
}

}  // namespace conductor::daemon
