// Clusters of conductord and hashicorp/raft on loopback, with a comparison of their logs.
#pragma once

#include <memory>
#include <optional>

#include "tests/integration/conductord.hpp"
#include "tests/integration/interop/go_peer.hpp"
#include "tests/integration/interop/member.hpp"
#include "tests/support/simnode_process.hpp"

namespace conductor::test {

/// A conductord that acts only as a Raft member. By default it is paused and has no node.
class ConductordPeer final : public Member {
public:
    ConductordPeer(std::string id, const std::filesystem::path& work, const MemberOptions& member_options,
                   std::map<std::string, std::string> environment = {});

    [[nodiscard]] bool is_go() const override { return false; }
    [[nodiscard]] bool start() override;
    [[nodiscard]] bool runs() const override { return runs_; }
    void kill() override;
    void signal(int number) override { daemon_.process().signal(number); }
    [[nodiscard]] std::string address() const override { return address_; }
    [[nodiscard]] std::string output() override { return daemon_.process().output(); }
    [[nodiscard]] std::string state_and_log() override { return daemon_.process().state_and_log(); }

    [[nodiscard]] bool leads() override;
    // Both come from metrics, which are updated once a second.
    [[nodiscard]] std::uint64_t term() override;
    [[nodiscard]] std::uint64_t head_number() override {
        return metric_value("op_conductor_unsafe_head_number{source=\"fsm\"}");
    }
    [[nodiscard]] std::string leader_id() override;
    [[nodiscard]] std::string configuration() override;
    [[nodiscard]] std::vector<EntrySummary> log() override;

    [[nodiscard]] std::string commit(const RecordedBlock& block) override;
    [[nodiscard]] std::string add_voter(const ServerAddress& server) override;
    [[nodiscard]] std::string add_nonvoter(const ServerAddress& server) override;
    [[nodiscard]] std::string demote(const std::string& server) override;
    [[nodiscard]] std::string remove(const std::string& server) override;
    [[nodiscard]] std::string transfer() override;
    [[nodiscard]] std::string transfer_to(const ServerAddress& server) override;

    [[nodiscard]] std::uint64_t metric_value(const std::string& metric);
    /// Returns the whole response body.
    [[nodiscard]] std::string call(const std::string& method, const std::string& params = "[]");
    [[nodiscard]] ConductorDaemon& daemon() { return daemon_; }

private:
    ConductorDaemon daemon_;
    std::string address_;
    std::uint16_t metrics_{0};
    bool runs_{false};
};

enum class Kind { conductord, go };

class MixedCluster {
public:
    /// The first member will bootstrap. None is started yet.
    explicit MixedCluster(const std::vector<Kind>& kinds, const MemberOptions& member_options = {});

    /// Starts all members and adds them as voters. Returns the error text, empty on success.
    [[nodiscard]] std::string form();

    [[nodiscard]] Member& at(std::size_t which) { return *members_.at(which); }
    [[nodiscard]] ConductordPeer& conductord(std::size_t which) {
        return dynamic_cast<ConductordPeer&>(at(which));
    }
    [[nodiscard]] GoPeer& go(std::size_t which) { return dynamic_cast<GoPeer&>(at(which)); }
    [[nodiscard]] std::size_t size() const noexcept { return members_.size(); }

    /// The state and the last log lines of each member, for the message of a failure.
    [[nodiscard]] std::string states_and_logs();
    /// Waits for a leader. After `time_limit` it throws, with states_and_logs() in the message.
    [[nodiscard]] std::size_t leader();
    /// Transfers leadership until `successor` leads. Returns the last error, empty on success.
    [[nodiscard]] std::string make_leader(std::size_t successor);
    /// Commits the next block through the current leader, and through the next one if leadership changes.
    /// Returns the last error, empty on success.
    [[nodiscard]] std::string commit(std::size_t bytes = 0);
    [[nodiscard]] std::string commit_many(int count, std::size_t bytes = 0);
    [[nodiscard]] std::uint64_t newest() const noexcept { return number_; }
    [[nodiscard]] RecordedBlock next_block(std::size_t bytes = 0);

    /// Waits until all running members have the newest block as head.
    [[nodiscard]] bool agree(std::chrono::milliseconds limit = std::chrono::seconds{20});
    /// Calls agree(), kills the conductords and compares the logs. They must be equal where they overlap, and
    /// contain every acknowledged block. Returns the first difference, or an empty text.
    [[nodiscard]] std::string compare();

    [[nodiscard]] const std::filesystem::path& work() const noexcept { return work_.path(); }

private:
    TempDir work_;
    std::optional<SimnodeProcess> node_;
    std::vector<std::unique_ptr<Member>> members_;
    std::uint64_t number_{1'000'000};
    std::map<std::string, std::uint64_t> acknowledged_;  // SHA-256 to height
};

/// A recorded block whose last transaction is longer, so that its SSZ has that many bytes.
[[nodiscard]] RecordedBlock large_block(std::uint64_t number, std::size_t bytes);
[[nodiscard]] std::string sha256_of(ByteSpan bytes);

}  // namespace conductor::test
