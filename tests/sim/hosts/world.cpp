#include "world.hpp"

#include "conductor.hpp"

namespace conductor::sim::hosts {

using namespace std::chrono_literals;

Host::Host(World& its_world, Chain& its_chain, std::string member, std::string address, NodeKind kind)
    : world{its_world}, chain{its_chain}, id{std::move(member)}, ip{std::move(address)}, node{*this, kind} {}

void Host::start() {
    if (!std::exchange(powered, true) && !node.up()) node.restart();
    if (conductor) return;
    frozen_until = {};
    if (const auto refusal = Conductor::open_directory(*this); !refusal.empty())
        return say("conductord refuses to start: " + refusal);
    say("conductord starts");
    world.disturb();
    conductor = std::make_shared<Conductor>(*this);
    conductor->begin();
}

void Host::kill() {
    if (!conductor) return;
    say("conductord is killed");
    world.disturb();
    conductor.reset();
    for (auto& other : world.hosts)
        if (other.conductor && powered && world.reaches(other, this)) other.conductor->connection_closed(id);
}

void Host::shut_down() {
    if (!awake()) return kill();
    say("conductord gets SIGTERM");
    world.disturb();
    conductor->shut_down();
    for (const auto end = world.schedule.now() + 6s; conductor; world.actors.sleep(50ms))
        if (world.schedule.now() > end) throw Violation{"shutdown: " + id + " does not exit"};
}

void Host::power_off() {
    say("loses power");
    powered = false;
    kill();
    node.kill();
}

void Host::freeze(Duration time) {
    say("conductord hangs for " + std::to_string(time / 1ms) + " ms");
    frozen_until = std::max(frozen_until, world.schedule.now() + time);
    world.disturbed_at = std::max(world.disturbed_at, frozen_until);
}

bool Host::awake() const {
    return conductor && frozen_until <= world.schedule.now();
}

bool Host::opens_log() const {
    return world.schedule.now() < log_opens_at;
}

void Host::say(const std::string& text) const {
    world.say(id + ": " + text);
}

World::World(std::uint64_t seed, Setup its_setup)
    : setup{its_setup}, random{seed}, latency_{random.between(100us, 3ms)} {
    if (setup == Setup::priorities || setup == Setup::no_reports) block_timeout = 4s;
}

std::vector<Host*> World::add_cluster(const std::vector<std::string>& ids, NodeKind kind) {
    auto& chain = chains.emplace_back(schedule, chains.size() + 1);
    chain.slot_time = slot_time;
    judges.emplace_back(*this, chain);
    verifiers.emplace_back(*this, chain);
    std::vector<Host*> cluster;
    for (const auto& id : ids) {
        auto& host = hosts.emplace_back(*this, chain, id, "10.0.0." + std::to_string(hosts.size() + 1), kind);
        if (setup == Setup::priorities) host.priority = below(3);
        cluster.push_back(routes_[host.ip] = &host);
    }
    for (auto* host : cluster) host->peers = cluster;
    return cluster;
}

Host& World::add_host(const std::string& id, Host& beside) {
    auto& host = hosts.emplace_back(*this, beside.chain, id, "10.0.0." + std::to_string(hosts.size() + 1),
                                    beside.node.kind);
    host.peers = {&beside, &host};
    return *(routes_[host.ip] = &host);
}

Host* World::at(const std::string& address) const {
    const auto found = routes_.find(std::string_view{address}.substr(0, address.find(':')));
    return found == routes_.end() ? nullptr : found->second;
}

void World::cut(const Host& one, const Host& other) {
    disturb();
    cuts_.insert({{&one, &other}, {&other, &one}});
}

void World::isolate(const Host& host) {
    host.say("is cut off");
    for (const auto& other : hosts)
        if (&other != &host) cut(host, other);
}

void World::heal() {
    say("the network heals");
    disturb();
    cuts_.clear();
    loses_reports = false;
    for (auto& host : hosts) routes_[host.ip] = &host;
}

bool World::reaches(const Host& from, const Host* to) const {
    return to != nullptr && to->powered && !cuts_.contains({&from, to});
}

void World::deliver(Host& to, std::function<void(Conductor&)> work) {
    if (to.awake()) return work(*to.conductor);
    to.conductor->later({}, [&to, work = std::move(work)] { work(*to.conductor); });
}

LivenessJudge& World::judge_of(const Host& host) {
    std::size_t place = 0;
    while (&chains.at(place) != &host.chain) ++place;
    return judges.at(place);
}

std::int64_t World::unix_ms() const {
    return (first_unix_time + schedule.now().time_since_epoch()) / 1ms;
}

void World::hash_text(const std::string& text) {
    say("shows " + text);
}

void World::say(const std::string& text) {
    trace.note(std::hash<std::string>{}(text));
    trace.note(static_cast<std::uint64_t>(schedule.now().time_since_epoch().count()));
    trace.line(schedule.now(), text);
}

}  // namespace conductor::sim::hosts
