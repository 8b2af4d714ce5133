#include "tests/integration/interop/mixed_cluster.hpp"

#include <openssl/sha.h>

#include <sstream>
#include <stdexcept>

#include "core/lib/base/hex.hpp"
#include "core/raft/storage/log_store.hpp"
#include "core/raft/storage/posix_files.hpp"
#include "tests/support/patient.hpp"

namespace conductor::test {
namespace {

using namespace std::chrono_literals;

std::map<std::string, std::string> environment_of(const MemberOptions& member_options,
                                                  std::map<std::string, std::string> more) {
    more.insert({{"OP_CONDUCTOR_PAUSED", "true"},
                 {"OP_CONDUCTOR_RAFT_BOOTSTRAP", member_options.bootstrap ? "true" : "false"},
                 {"OP_CONDUCTOR_METRICS_ENABLED", "true"},
                 {"OP_CONDUCTOR_METRICS_ADDR", "127.0.0.1"},
                 {"OP_CONDUCTOR_METRICS_PORT", "0"}});
    // Raft keeps its default timeouts. hashicorp/raft, configured as in op-conductor, elects after 1 s, so a
    // longer lease would be unsafe.
    for (const auto& [name, value] : patient_timeouts())
        if (!name.starts_with("OP_CONDUCTOR_RAFT_")) more.try_emplace(name, value);
    if (member_options.snapshot_interval)
        more["OP_CONDUCTOR_RAFT_SNAPSHOT_INTERVAL"] =
            std::to_string(member_options.snapshot_interval->count()) + "ms";
    if (member_options.snapshot_threshold)
        more["OP_CONDUCTOR_RAFT_SNAPSHOT_THRESHOLD"] = std::to_string(*member_options.snapshot_threshold);
    if (member_options.trailing_logs)
        more["OP_CONDUCTOR_RAFT_TRAILING_LOGS"] = std::to_string(*member_options.trailing_logs);
    return more;
}

/// Go's legacy binary time.
std::int64_t unix_ns(const consensus::Stamp& stamp) {
    const auto bytes = stamp.span();
    if (bytes.size() < 16 || bytes[0] < 0xaf) throw std::runtime_error("a stamp of another form");
    std::uint64_t seconds = 0;
    std::uint64_t nanoseconds = 0;
    for (std::size_t i = 2; i < 10; ++i) seconds = seconds << 8U | bytes[i];
    for (std::size_t i = 10; i < 14; ++i) nanoseconds = nanoseconds << 8U | bytes[i];
    if (seconds == 0) return 0;
    constexpr std::int64_t year_one = 62'135'596'800;
    return (static_cast<std::int64_t>(seconds) - year_one) * 1'000'000'000 +
           static_cast<std::int64_t>(nanoseconds);
}

std::string params_of(const ServerAddress& server, const char* last) {
    return "[\"" + server.id + "\",\"" + server.address + "\"" + last + "]";
}

/// Empty if the result is null; otherwise the whole response.
std::string unless_null(const std::string& answer) {
    if (answer.find("\"result\":null") != std::string::npos) return {};
    return answer.empty() ? "no answer" : answer;
}

/// Texts between `key` and the next quote, in order.
std::vector<std::string> values_of(const std::string& text, const std::string& key) {
    std::vector<std::string> found;
    for (auto at = text.find(key); at != std::string::npos; at = text.find(key, at)) {
        at += key.size();
        found.push_back(text.substr(at, text.find_first_of("\",}", at) - at));
    }
    return found;
}

std::string describe(const EntrySummary& line) {
    return std::to_string(line.index) + ": term " + std::to_string(line.term) + " type " +
           std::to_string(line.type) + " at " + std::to_string(line.unix_ns) + " of " +
           std::to_string(line.bytes) + " " + line.sha256;
}

}  // namespace

std::string sha256_of(ByteSpan bytes) {
    std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest{};
    ::SHA256(bytes.data(), bytes.size(), digest.data());
    return hex(digest);
}

RecordedBlock large_block(std::uint64_t number, std::size_t bytes) {
    constexpr std::size_t withdrawals_offset_at = 540;
    constexpr std::size_t payload_at = 32;
    auto block = small_block(number);
    std::vector<std::uint8_t> ssz{block.envelope.ssz.span().begin(), block.envelope.ssz.span().end()};
    if (ssz.size() < bytes) {
        ssz.resize(bytes, static_cast<std::uint8_t>(number));
        for (std::size_t i = 0; i < 4; ++i)
            ssz[withdrawals_offset_at + i] = static_cast<std::uint8_t>((bytes - payload_at) >> (8 * i));
    }
    auto envelope = payload::envelope_from_ssz(Bytes::adopt(std::move(ssz)));
    if (!envelope) throw std::runtime_error("no block of that size: " + envelope.error().precise);
    block.json = false;
    block.body = std::string{as_text(envelope->ssz.span())};
    block.envelope = std::move(*envelope);
    return block;
}

ConductordPeer::ConductordPeer(std::string id, const std::filesystem::path& work,
                               const MemberOptions& member_options,
                               std::map<std::string, std::string> environment)
    : Member{std::move(id)},
      daemon_{{conductord_program(),
               work,
               Member::id(),
               environment_of(member_options, std::move(environment)),
               {}}} {
    std::filesystem::create_directories(work);
}

bool ConductordPeer::start() {
    daemon_.start();
    if (!daemon_.serves()) return false;
    address_ = daemon_.raft_address();
    const auto line = daemon_.process().line_with("started metrics server", time_limit);
    if (address_.empty() || !line) return false;
    metrics_ = static_cast<std::uint16_t>(std::strtoul(line->c_str() + line->rfind(':') + 1, nullptr, 10));
    runs_ = true;
    return true;
}

void ConductordPeer::kill() {
    runs_ = false;
    daemon_.process().kill_hard();
}

std::string ConductordPeer::call(const std::string& method, const std::string& params) {
    return rpc_call(*daemon_.client(20s), method, params);
}

bool ConductordPeer::leads() {
    return call("conductor_leader").find("\"result\":true") != std::string::npos;
}

std::uint64_t ConductordPeer::term() {
    std::uint64_t term = 0;
    (void)eventually(time_limit, [&] { return (term = metric_value("op_conductor_raft_term")) != 0; });
    return term;
}

std::string ConductordPeer::leader_id() {
    const auto ids = values_of(call("conductor_leaderWithID"), "\"id\":\"");
    return ids.empty() ? std::string{} : ids.front();
}

std::string ConductordPeer::configuration() {
    const auto answer = call("conductor_clusterMembership");
    const auto ids = values_of(answer, "\"id\":\"");
    const auto addresses = values_of(answer, "\"addr\":\"");
    const auto suffrages = values_of(answer, "\"suffrage\":");
    std::string text;
    for (std::size_t i = 0; i < ids.size(); ++i)
        text += (suffrages.at(i) == "0" ? "Voter " : "Nonvoter ") + ids.at(i) + " " + addresses.at(i) + "\n";
    return text;
}

std::uint64_t ConductordPeer::metric_value(const std::string& metric) {
    HttpClient client{"127.0.0.1", metrics_, 10s};
    const auto answer = client.get("/metrics");
    if (!answer) return 0;
    const auto position = answer->body.find("\n" + metric + " ");
    if (position == std::string::npos) return 0;
    return static_cast<std::uint64_t>(
        std::strtod(answer->body.c_str() + position + metric.size() + 2, nullptr));
}

std::vector<EntrySummary> ConductordPeer::log() {
    if (runs_) kill();
    storage::PosixFiles files;
    storage::StoreOptions options;
    options.directory = daemon_.store().string();
    auto store = storage::LogStore::open(files, options);
    if (!store) throw std::runtime_error(id() + ": the log does not open: " + store.error().text);
    std::vector<EntrySummary> lines;
    for (const auto& facts : (*store)->recovered().entries) {
        const auto entry = (*store)->read(facts.position.index);
        if (!entry) throw std::runtime_error(id() + ": an entry cannot be read: " + entry.error().text);
        lines.push_back({entry->position.index.value(), entry->position.term.value(),
                         static_cast<int>(entry->type), unix_ns(entry->appended_at), entry->data.size(),
                         sha256_of(entry->data.span())});
    }
    return lines;
}

std::string ConductordPeer::commit(const RecordedBlock& block) {
    CommitAccount account;
    return account.commit(*daemon_.client(20s), block);
}

std::string ConductordPeer::add_voter(const ServerAddress& server) {
    return unless_null(call("conductor_addServerAsVoter", params_of(server, ",0")));
}
std::string ConductordPeer::add_nonvoter(const ServerAddress& server) {
    return unless_null(call("conductor_addServerAsNonvoter", params_of(server, ",0")));
}
std::string ConductordPeer::demote(const std::string& server) {
    return unless_null(call("conductor_demoteVoter", "[\"" + server + "\",0]"));
}
std::string ConductordPeer::remove(const std::string& server) {
    return unless_null(call("conductor_removeServer", "[\"" + server + "\",0]"));
}
std::string ConductordPeer::transfer() {
    return unless_null(call("conductor_transferLeader"));
}
std::string ConductordPeer::transfer_to(const ServerAddress& server) {
    return unless_null(call("conductor_transferLeaderToServer", params_of(server, "")));
}

MixedCluster::MixedCluster(const std::vector<Kind>& kinds, const MemberOptions& member_options)
    : work_{"interop"} {
    std::map<std::string, std::string> node_variables;
    if (member_options.with_node) {
        node_.emplace(SimnodeSetup{conductord_program().parent_path() / "simnode", work_.path(), "node", {}});
        node_->start();
        if (!node_->serves()) throw std::runtime_error("simnode does not serve");
        node_variables = {{"OP_CONDUCTOR_NODE_RPC", node_->cl_url()},
                          {"OP_CONDUCTOR_EXECUTION_RPC", node_->el_url()},
                          {"OP_CONDUCTOR_COMMIT_ON_SIBLING", "go"}};  // the node lacks the committed blocks
    }
    for (std::size_t i = 0; i < kinds.size(); ++i) {
        auto own = member_options;
        own.bootstrap = i == 0;
        const auto id = (kinds[i] == Kind::go ? "go-" : "cpp-") + std::to_string(i + 1);
        if (kinds[i] == Kind::go)
            members_.push_back(std::make_unique<GoPeer>(id, work_.path() / id, own));
        else
            members_.push_back(std::make_unique<ConductordPeer>(id, work_.path() / id, own, node_variables));
    }
}

std::string MixedCluster::form() {
    for (auto& member : members_)
        if (!member->start()) return member->id() + " does not start: " + last_lines(member->output());
    if (leader() != 0) return "the first does not lead";
    for (std::size_t i = 1; i < size(); ++i)
        if (auto refusal = ask_each_leader([&] { return at(leader()).add_voter(at(i).server_address()); });
            !refusal.empty())
            return at(i).id() + ": " + refusal;
    // A new conductord holds its vote until it has the leader's log.
    for (std::size_t i = 1; i < size(); ++i)
        if (!at(i).is_go() && !conductord(i).daemon().process().line_with("event=vote_free", time_limit))
            return at(i).id() + " holds its vote";
    return {};
}

std::string MixedCluster::states_and_logs() {
    std::string text;
    for (const auto& member : members_) {
        if (!member->runs()) continue;  // not started, or killed by the test
        text += member->id() + ": head " + std::to_string(member->head_number()) + ", term " +
                std::to_string(member->term()) + ", follows '" + member->leader_id() + "', " +
                member->state_and_log() + "\n";
    }
    return text;
}

std::size_t MixedCluster::leader() {
    std::size_t found = size();
    (void)eventually(time_limit, [&] {
        for (std::size_t i = 0; i < size() && found == size(); ++i)
            if (at(i).runs() && at(i).leads()) found = i;
        return found < size();
    });
    if (found == size()) throw std::runtime_error("no member leads\n" + states_and_logs());
    return found;
}

// A follower that has just come back is refused as a target until it has caught up.
std::string MixedCluster::make_leader(std::size_t successor) {
    std::string error{"nothing tried"};
    const auto done = eventually(time_limit, [&] {
        const auto now = leader();
        if (now == successor) return true;
        error = at(now).transfer_to(at(successor).server_address());
        return error.empty() && eventually(3s, [&] { return at(successor).leads(); });
    });
    return done ? std::string{} : error;
}

RecordedBlock MixedCluster::next_block(std::size_t bytes) {
    ++number_;
    return bytes == 0 ? small_block(number_) : large_block(number_, bytes);
}

std::string MixedCluster::commit(std::size_t bytes) {
    const auto block = next_block(bytes);
    // On a starved machine ten mebibytes can cost a leader its lease more than once.
    const auto error = ask_each_leader([&] { return at(leader()).commit(block); }, 60s);
    if (!error.empty()) return error + "\n" + states_and_logs();
    acknowledged_[sha256_of(block.envelope.ssz.span())] = number_;
    return {};
}

std::string MixedCluster::commit_many(int count, std::size_t bytes) {
    for (int i = 0; i < count; ++i)
        if (auto error = commit(bytes); !error.empty()) return error;
    return {};
}

bool MixedCluster::agree(std::chrono::milliseconds limit) {
    return eventually(limit, [&] {
        for (const auto& member : members_)
            if (member->runs() && member->head_number() != number_) return false;
        return true;
    });
}

std::string MixedCluster::compare() {
    if (!agree()) {
        std::string text{"heads differ:"};
        for (const auto& member : members_)
            text += " " + member->id() + " " + std::to_string(member->head_number());
        return text + ", newest " + std::to_string(number_);
    }
    std::map<std::uint64_t, EntrySummary> known;
    for (const auto& member : members_) {
        if (!member->runs()) continue;
        auto missing = acknowledged_;
        const auto lines = member->log();
        std::uint64_t before = 0;
        for (const auto& line : lines) {
            // Other types make Go panic. Only a snapshot may leave a gap.
            if (line.type != 0 && line.type != 1 && line.type != 4 && line.type != 5)
                return member->id() + " has an entry of another type: " + describe(line);
            if (lines.front().index == 1 && line.index != ++before)
                return member->id() + " has a hole before " + describe(line);
            missing.erase(line.sha256);
            const auto [other, fresh] = known.emplace(line.index, line);
            if (!fresh && !(other->second == line))
                return member->id() + " has\n" + describe(line) + "\nothers\n" + describe(other->second);
        }
        // A snapshot may have removed any number of entries.
        if (lines.empty() || lines.front().index > 1) continue;
        for (const auto& [digest, height] : missing)
            return member->id() + " lacks the acknowledged block " + std::to_string(height);
    }
    return {};
}

}  // namespace conductor::test
