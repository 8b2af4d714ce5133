// gopeer (tests/integration/interop/gopeer) as a child process: hashicorp/raft v1.7.3 as op-conductor uses it.
#pragma once

#include <filesystem>
#include <string_view>

#include "tests/integration/interop/member.hpp"
#include "tests/support/daemon_process.hpp"
#include "tests/support/http_client.hpp"
#include "tests/support/port.hpp"

namespace conductor::test {

/// Builds gopeer once per process. Returns the reason if Go is missing or too old, or the module is
/// unavailable. Throws if the build itself fails.
[[nodiscard]] const std::string& why_no_go_peer();

class GoPeer final : public Member {
public:
    /// `address` is its Raft address. If it is empty, the peer uses a reserved port.
    GoPeer(std::string id, std::filesystem::path work, const MemberOptions& member_options,
           std::string address = {});

    [[nodiscard]] bool is_go() const override { return true; }
    [[nodiscard]] bool start() override;
    [[nodiscard]] bool runs() const override { return runs_; }
    void kill() override;
    void signal(int number) override { process_->signal(number); }
    [[nodiscard]] std::string address() const override { return address_; }
    [[nodiscard]] std::string output() override { return process_->output(); }
    [[nodiscard]] std::string state_and_log() override { return process_->state_and_log(); }

    [[nodiscard]] bool leads() override { return state("role") == "Leader"; }
    [[nodiscard]] std::uint64_t term() override { return state_number("term"); }
    [[nodiscard]] std::uint64_t head_number() override { return state_number("head"); }
    [[nodiscard]] std::string leader_id() override { return state("leader"); }
    [[nodiscard]] std::string configuration() override;
    [[nodiscard]] std::vector<EntrySummary> log() override;

    [[nodiscard]] std::string commit(const RecordedBlock& block) override;
    [[nodiscard]] std::string add_voter(const ServerAddress& server) override {
        return change("/add-voter", server);
    }
    [[nodiscard]] std::string add_nonvoter(const ServerAddress& server) override {
        return change("/add-nonvoter", server);
    }
    [[nodiscard]] std::string demote(const std::string& server) override {
        return change("/demote", {server, {}});
    }
    [[nodiscard]] std::string remove(const std::string& server) override {
        return change("/remove", {server, {}});
    }
    [[nodiscard]] std::string transfer() override { return command("/transfer"); }
    [[nodiscard]] std::string transfer_to(const ServerAddress& server) override {
        return change("/transfer", server);
    }

    /// A field of its state (gopeer/control.go); empty without a response.
    [[nodiscard]] std::string state(const std::string& name);
    [[nodiscard]] std::uint64_t state_number(const std::string& name);
    /// Sends a command. Returns the error text, empty on success.
    [[nodiscard]] std::string command(const std::string& path, std::string_view body = {});
    /// Commits `count` payloads from height `first` on, without waiting in between.
    [[nodiscard]] std::string load(const RecordedBlock& like, std::uint64_t first, std::uint64_t count);
    /// The SSZ bytes of its head.
    [[nodiscard]] std::string head();
    /// At the next start, appends `count` uncommitted entries of `term`, as if an old leader had left them.
    void add_uncommitted_tail(std::uint64_t term, std::uint64_t count);
    /// At its next start only: how long it takes to restore a snapshot.
    void delay_restore(std::chrono::milliseconds delay);

private:
    [[nodiscard]] std::optional<HttpAnswer> ask(const std::string& path, std::string_view body = {}) const;
    [[nodiscard]] std::string change(const std::string& path, const ServerAddress& server);

    std::filesystem::path work_;
    std::vector<std::string> flags_;
    std::vector<std::string> once_;
    std::optional<DaemonProcess> process_;
    HeldPort port_;
    std::string address_;
    std::uint16_t control_{0};
    bool runs_{false};
};

}  // namespace conductor::test
