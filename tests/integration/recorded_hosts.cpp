#include "tests/integration/recorded_hosts.hpp"
#include "tests/support/pattern.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <stdexcept>

namespace conductor::test {
namespace {

using rpc::test::Line;

/// Above every recorded block, so that a commit of one changes nothing.
constexpr std::uint64_t high_block_number{1'000'000};

Variables variables(const std::string& id, const std::string& compat, bool bootstrap) {
    return {{"OP_CONDUCTOR_RAFT_SERVER_ID", id},
            {"OP_CONDUCTOR_COMPAT", compat},
            {"OP_CONDUCTOR_RAFT_BOOTSTRAP", bootstrap ? "true" : "false"}};
}

bool contains(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

void set_state(SequencingHost& host, bool paused, bool overridden) {
    const auto word = [](bool on) { return on ? "true" : "false"; };
    if (host.ask("conductor_paused") != word(paused))
        (void)host.ask(paused ? "conductor_pause" : "conductor_resume");
    if (host.ask("conductor_leaderOverridden") != word(overridden))
        (void)host.ask("conductor_overrideLeader", overridden ? "[true]" : "[false]");
}

/// The recorded result of conductor_sequencerHealthy. Empty for other cases.
std::optional<bool> recorded_health(const Line& recorded) {
    const auto response = recorded.object("response");
    if (!recorded.need("name").starts_with("conductor_sequencerHealthy") || !response) return std::nullopt;
    const auto body = response->bytes("body");
    if (contains(body, "\"result\":true")) return true;
    if (contains(body, "\"result\":false")) return false;
    return std::nullopt;
}

}  // namespace

SilentPort::SilentPort() {
    socket_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t length = sizeof at;
    if (socket_ < 0 || ::bind(socket_, reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0 ||
        ::listen(socket_, 64) != 0 || ::getsockname(socket_, reinterpret_cast<sockaddr*>(&at), &length) != 0)
        throw std::runtime_error("no port for a silent member");
    address_ = "127.0.0.1:" + std::to_string(ntohs(at.sin_port));
}

SilentPort::~SilentPort() {
    if (socket_ >= 0) ::close(socket_);
}

RecordedHosts::RecordedHosts(const std::string& flavour, const std::string& compat)
    : follower_id_{flavour == "okx" ? "seq-0" : "seq-1"} {
    const std::string leader_id{flavour == "okx" ? "seq-1" : "seq-0"};
    const auto name = "recorded-" + flavour + "-" + compat;
    leader_ = std::make_unique<SequencingHost>(name + "-leader", variables(leader_id, compat, true));
    follower_ = std::make_unique<SequencingHost>(name + "-follower", variables(follower_id_, compat, false));
    // The recorded commits form no chain, so only op-conductor's rule acknowledges them all.
    auto takes_all = variables(leader_id, compat, true);
    takes_all["OP_CONDUCTOR_COMMIT_ON_SIBLING"] = "go";
    committer_ = std::make_unique<SequencingHost>(name + "-taker", takes_all);
}

std::string RecordedHosts::start() {
    if (auto wrong = leader_->sequence_by_hand(); !wrong.empty()) return "leader: " + wrong;
    if (!follower_->start_daemon()) return "the follower does not serve";
    const auto address = follower_->daemon().raft_address(time_limit);
    if (leader_->ask("conductor_addServerAsNonvoter", "[\"" + follower_id_ + "\",\"" + address + "\",0]") !=
        "null")
        return "the follower is not added";
    if (!eventually(time_limit, [&] { return contains(follower_->ask("conductor_leaderWithID"), "seq-"); }))
        return "the follower knows no leader";
    if (!committer_->start_daemon() || !committer_->returns("conductor_leader", "true") ||
        !committer_->returns("conductor_paused", "true"))
        return "the daemon for commits is not a paused leader";
    const auto block = small_block(high_block_number);
    const auto answer = committer_->daemon().client()->post(block.path(), block.content_type(), block.body);
    return answer && answer->status == 200 && !contains(answer->body, "error") ? "" : "no high head";
}

int RecordedHosts::phase(const Line& recorded) {
    const auto state = recorded.need("state");
    if (contains(state, "own op-node down")) return 1;
    if (state.starts_with("quorum lost")) return 2;
    if (recorded.need("name") == "conductor_stop") return 3;
    return state == "stopped" ? 4 : 0;
}

void RecordedHosts::change_to(int phase) {
    if (phase == 1) follower_->node().kill();
    if (phase == 2) {
        follower_->node().start();
        if (!follower_->node().serves()) throw std::runtime_error("the follower's node does not come back");
        follower_->heal();
        // Otherwise the verdict about the dead node ends the next wait for "unhealthy", and then changes.
        if (!follower_->returns("conductor_sequencerHealthy", "true"))
            throw std::runtime_error("the follower does not become healthy again");
        unhealthy_ = false;
        leader_->daemon().process().kill_hard();
    }
    if (phase == 3) set_state(*follower_, false, false);
}

SequencingHost& RecordedHosts::host_for(const Line& recorded) {
    const auto name = recorded.need("name");
    const auto state = recorded.need("state");
    const bool commits = name.starts_with("conductor_commitUnsafePayload") || name.starts_with("binary:");
    if (commits && state.starts_with("leader")) return *committer_;
    auto& host = state.starts_with("leader") ? *leader_ : *follower_;
    if (phase(recorded) > 2) return host;
    set_state(host, contains(state, "paused") || state.starts_with("quorum lost"),
              contains(state, "overridden"));
    // The follower has no vote, so the leader confirms a change of the members without waiting for it.
    if (const std::string method{"conductor_clusterMembership"};
        phase(recorded) == 0 && name.starts_with(method))
        (void)host.returns(method, leader_->ask(method));
    if (const auto healthy = recorded_health(recorded)) {
        if (phase(recorded) != 1 && unhealthy_ == *healthy) host.make_head_stale(!*healthy);
        unhealthy_ = !*healthy;
        (void)host.returns("conductor_sequencerHealthy", *healthy ? "true" : "false");
    }
    return host;
}

std::string RecordedHosts::bytes(const Line& request) {
    const auto text = rpc::test::request_bytes(request);
    std::string out;
    std::size_t from = 0;
    for (const auto& member : pattern::matches(text, R"(127\.0\.0\.1:2[12]0[0-9][0-9])")) {
        out.append(text, from, member.at - from);
        out += members_[member.text].address();
        from = member.at + member.text.size();
    }
    return out.append(text, from);
}

}  // namespace conductor::test
