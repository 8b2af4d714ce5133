// One member of a mixed cluster: conductord, or hashicorp/raft in gopeer. Calls block. Commands return their
// error text, empty on success. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/support/recorded_blocks.hpp"

namespace conductor::test {

struct ServerAddress {
    std::string id;
    std::string address;
};

/// A log entry in a form that both implementations can report.
struct EntrySummary {
    std::uint64_t index{0}, term{0};
    int type{0};
    std::int64_t unix_ns{0};  ///< when a leader appended it; 0: Go's zero time
    std::uint64_t bytes{0};
    std::string sha256;
    friend bool operator==(const EntrySummary&, const EntrySummary&) = default;
};

struct MemberOptions {
    bool bootstrap{false};
    std::optional<std::chrono::milliseconds> snapshot_interval;
    std::optional<std::uint64_t> snapshot_threshold;
    std::optional<std::uint64_t> trailing_logs;
    bool with_node{false};  ///< gives conductord a simnode; without one it exits after five minutes
};

class Member {
public:
    explicit Member(std::string id) : id_{std::move(id)} {}
    virtual ~Member() = default;
    Member(const Member&) = delete;
    Member& operator=(const Member&) = delete;

    [[nodiscard]] const std::string& id() const noexcept { return id_; }
    [[nodiscard]] ServerAddress server_address() const { return {id_, address()}; }
    [[nodiscard]] virtual bool is_go() const = 0;

    /// Starts or restarts it with the same address and directory. False if it does not serve.
    [[nodiscard]] virtual bool start() = 0;
    [[nodiscard]] virtual bool runs() const = 0;
    virtual void kill() = 0;
    virtual void signal(int number) = 0;
    [[nodiscard]] virtual std::string address() const = 0;
    [[nodiscard]] virtual std::string output() = 0;
    /// Whether the process still runs, or else its exit status, and its last log lines.
    [[nodiscard]] virtual std::string state_and_log() = 0;

    [[nodiscard]] virtual bool leads() = 0;
    [[nodiscard]] virtual std::uint64_t term() = 0;
    [[nodiscard]] virtual std::uint64_t head_number() = 0;
    /// The ID of the leader it knows.
    [[nodiscard]] virtual std::string leader_id() = 0;
    /// One line "Voter id address" or "Nonvoter id address" for each server, in order.
    [[nodiscard]] virtual std::string configuration() = 0;
    /// Reads the log. A conductord is killed first, because its log has one owner.
    [[nodiscard]] virtual std::vector<EntrySummary> log() = 0;

    [[nodiscard]] virtual std::string commit(const RecordedBlock& block) = 0;
    [[nodiscard]] virtual std::string add_voter(const ServerAddress& server) = 0;
    [[nodiscard]] virtual std::string add_nonvoter(const ServerAddress& server) = 0;
    [[nodiscard]] virtual std::string demote(const std::string& server) = 0;
    [[nodiscard]] virtual std::string remove(const std::string& server) = 0;
    [[nodiscard]] virtual std::string transfer() = 0;
    [[nodiscard]] virtual std::string transfer_to(const ServerAddress& server) = 0;

private:
    std::string id_;
};

}  // namespace conductor::test
