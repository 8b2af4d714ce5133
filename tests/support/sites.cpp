#include "tests/support/sites.hpp"

#include <cstdlib>
#include <ctime>
#include <stdexcept>

namespace conductor::test {
namespace {

std::string local(std::uint16_t port, const std::string& user = {}) {
    return "http://" + user + "127.0.0.1:" + std::to_string(port);
}

bool succeeded(const std::string& answer) {
    return answer.find("\"result\":null") != std::string::npos;
}

}  // namespace

std::string metrics_of(ConductorDaemon& daemon) {
    const auto line = daemon.process().line_with("started metrics server", time_limit);
    if (!line) return {};
    const auto port = std::strtoul(line->c_str() + line->rfind(':') + 1, nullptr, 10);
    HttpClient client{"127.0.0.1", static_cast<std::uint16_t>(port), time_limit};
    const auto answer = client.get("/metrics");
    return answer ? answer->body : std::string{};
}

std::optional<double> metric_of(ConductorDaemon& daemon, const std::string& series) {
    const auto text = metrics_of(daemon);
    const auto name = "\n" + series + " ";
    const auto position = text.find(name);
    if (position == std::string::npos) return std::nullopt;
    return std::strtod(text.c_str() + position + name.size(), nullptr);
}

Sites::Sites(const SitesSetup& setup)
    : work_{setup.name}, has_nodes_{!setup.node_flags.empty()}, token_{setup.token}, timeouts_{setup.timeouts} {
    auto flags = setup.node_flags;
    flags.emplace_back("--genesis-seed=7");
    flags.push_back("--genesis-time=" + std::to_string(std::time(nullptr) - 10));
    for (std::size_t i = 0; i < setup.size; ++i) {
        const auto id = "seq-" + std::to_string(i + 1);
        const auto work = work_.path() / id;
        std::filesystem::create_directories(work);
        SimnodeProcess node{{setup.simnode, work, id, flags}};
        if (has_nodes_) {
            node.start();
            if (!node.serves()) throw std::runtime_error(id + ": simnode does not serve");
        }
        std::map<std::string, std::string> environment{
            {"OP_CONDUCTOR_RAFT_BOOTSTRAP", sites_.empty() ? "true" : "false"},
            {"OP_CONDUCTOR_PAUSED", "true"},
            {"OP_CONDUCTOR_NODE_RPC", node.cl_url()},
            {"OP_CONDUCTOR_EXECUTION_RPC", node.el_url()},
            {"OP_CONDUCTOR_METRICS_ENABLED", "true"},
            {"OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1"},
            {"OP_CONDUCTOR_METRICS_PORT", "0"}};
        for (const auto& [name, value] : setup.environment) environment[name] = value;
        DaemonSetup daemon{setup.conductord,           work, id,
                           with_timeouts(environment), {},   setup.timeouts == Timeouts::patient};
        sites_.push_back(std::make_unique<Site>(Site{id, std::move(node), ConductorDaemon{std::move(daemon)}}));
    }
    if (setup.networked) {
        network_.emplace();
        join_network();
    } else if (has_nodes_) {
        join_directly();
    }
}

std::map<std::string, std::string> Sites::with_timeouts(std::map<std::string, std::string> more) const {
    if (timeouts_ != Timeouts::patient) return more;
    // With the default, each start fills 192 MiB of segments, and the flushes of all other tests wait for that.
    more.try_emplace("OP_CONDUCTOR_STORAGE_RETAIN_BYTES", "32MiB");
    return patient_timeouts(std::move(more));
}

void Sites::join_directly() {
    for (const auto& site : sites_) {
        std::string others;
        for (const auto& other : sites_)
            if (other != site) others += (others.empty() ? "\"" : ",\"") + other->node.control_url() + "\"";
        site->node_peers = "[[" + others + "]]";
        site->node.sim("sim_peers", site->node_peers);
    }
}

void Sites::join_network() {
    for (const auto& site : sites_) {
        const auto advertised_port = network_->raft_proxy_port(site->id, site->daemon.raft_port());
        site->daemon.set("OP_CONDUCTOR_CONSENSUS_ADVERTISED", "127.0.0.1:" + std::to_string(advertised_port));
    }
    for (const auto& site : sites_) {
        std::string nodes;
        auto conductors = site->id + "=" + local(site->daemon.port());
        for (const auto& other : sites_) {
            if (other == site) continue;
            const auto control = other->node.control_url();
            const auto control_port =
                static_cast<std::uint16_t>(std::strtoul(control.c_str() + control.rfind(':') + 1, nullptr, 10));
            nodes += (nodes.empty() ? "\"" : ",\"") +
                     local(network_->proxy_port(site->id, other->id, control_port)) + "\"";
            conductors +=
                "," + other->id + "=" + local(network_->proxy_port(site->id, other->id, other->daemon.port()));
        }
        site->node_peers = "[[" + nodes + "]]";
        site->node.sim("sim_peers", site->node_peers);
        site->daemon.set("OP_CONDUCTOR_PEERS_RPC", conductors);
    }
}

std::unique_ptr<HttpClient> Sites::client(std::size_t which) {
    auto connection = at(which).daemon.client();
    if (!token_.empty()) connection->authorize(token_);
    return connection;
}

bool Sites::start(std::size_t which) {
    auto& site = at(which);
    if (network_) network_->open(site.id, true);
    site.daemon.start();
    site.runs = site.daemon.serves() && !site.daemon.raft_address().empty();
    const auto user = token_.empty() ? "" : "node:" + token_ + "@";
    if (site.runs && has_nodes_)
        site.node.sim("sim_conductor", "[\"" + local(site.daemon.port(), user) + "\"]");
    return site.runs;
}

void Sites::kill(std::size_t which) {
    at(which).runs = false;
    at(which).daemon.process().kill_hard();
    if (network_) network_->open(at(which).id, false);
}

void Sites::kill_with_node(std::size_t which) {
    at(which).node.kill();
    kill(which);
}

bool Sites::start_node(std::size_t which) {
    auto& site = at(which);
    site.node.start();
    if (!site.node.serves()) return false;
    site.node.sim("sim_peers", site.node_peers);
    return true;
}

std::optional<int> Sites::stop(std::size_t which) {
    at(which).runs = false;
    return at(which).daemon.stop();
}

void Sites::configure_peers() {
    std::string addresses;
    for (const auto& site : sites_)
        addresses += (addresses.empty() ? "" : ",") + site->id + "=" + local(site->daemon.port());
    for (const auto& site : sites_) site->daemon.set("OP_CONDUCTOR_PEERS_RPC", addresses);
}

std::string Sites::add_voter(std::size_t leader, std::size_t which) {
    const auto answer = call(leader, "conductor_addServerAsVoter",
                             "[\"" + at(which).id + "\",\"" + at(which).daemon.raft_address() + "\",0]");
    if (succeeded(answer)) return {};
    return answer.empty() ? "no answer" : answer;
}

std::string Sites::form() {
    for (std::size_t i = 0; i < size(); ++i)
        if (!start(i)) return at(i).id + " does not start: " + at(i).daemon.process().state_and_log();
    if (leader() != 0) return "seq-1 does not lead: " + at(0).daemon.process().state_and_log();
    for (std::size_t i = 1; i < size(); ++i) {
        auto answer = ask_each_leader([&] { return add_voter(leader_index(), i); });
        if (!answer.empty()) return answer;
    }
    return {};
}

bool Sites::start_by_hand() {
    return ask_each_leader([&] {
               const auto& node = at(leader_index()).node;
               const auto answer = node.cl("admin_startSequencer", "[\"" + node.head_hash() + "\"]");
               if (succeeded(answer)) return std::string{};
               return answer.empty() ? std::string{"the node does not respond"} : answer;
           })
        .empty();
}

bool Sites::sequence() {
    if (!start_by_hand()) return false;
    for (std::size_t i = 0; i < size(); ++i)
        if (!succeeded(call(i, "conductor_resume"))) return false;
    return eventually(time_limit, [&] { return at(leader_index()).node.head_number() >= 5; });
}

std::string Sites::call(std::size_t which, const std::string& method, const std::string& params) {
    return rpc_call(*client(which), method, params);
}

bool Sites::leads(std::size_t which) {
    return call(which, "conductor_leader").find("\"result\":true") != std::string::npos;
}

int Sites::leader() {
    int found = -1;
    (void)eventually(time_limit, [&] {
        for (std::size_t i = 0; i < size() && found < 0; ++i)
            if (at(i).runs && leads(i)) found = static_cast<int>(i);
        return found >= 0;
    });
    return found;
}

std::size_t Sites::leader_index() {
    const auto found = leader();
    if (found >= 0) return static_cast<std::size_t>(found);
    std::string text{"no member leads"};
    for (const auto& site : sites_)
        if (site->runs) text += "\n" + site->id + " " + site->daemon.process().state_and_log();
    throw std::runtime_error(text);
}

std::string Sites::commit(CommitAccount& account, const RecordedBlock& block) {
    return ask_each_leader([&] {
        auto& leader = at(leader_index());
        return account.commit(*leader.daemon.client(), block, leader.node);
    });
}

bool Sites::all_reach(std::uint64_t number) {
    return eventually(time_limit, [&] {
        for (std::size_t i = 0; i < size(); ++i)
            if (at(i).runs && metric(i, "op_conductor_unsafe_head_number{source=\"fsm\"}").value_or(0) <
                                  static_cast<double>(number))
                return false;
        return true;
    });
}

}  // namespace conductor::test
