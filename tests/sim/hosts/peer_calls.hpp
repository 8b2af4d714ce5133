// A member's port to the other conductors, over the simulated network.
#pragma once

#include <set>

#include "core/conductor/member/member.hpp"
#include "process.hpp"
#include "settings.hpp"

namespace conductor::sim::hosts {

class PeerCalls final : public member::PeerPort {
public:
    using Answered = member::MembershipPorts::Answered;
    PeerCalls(Process& process, const config::Settings& settings) : process_{process}, settings_{settings} {}

    void poll(const control::MembershipView& membership) override;
    void poll_again() override;
    [[nodiscard]] std::string rpc_url(const ServerId& id) const override;
    void ask(member::MembershipPorts::Purpose purpose, Answered done) override;
    void ask_stranger(const consensus::Sender& server, Reported done) override;
    void ask_host_of(const consensus::Sender& candidate, Answered done) override;

private:
    [[nodiscard]] member::Member& member() const;
    [[nodiscard]] const Host* listed(const ServerId& id) const;
    /// The host that gets the question for this member's report; null if it is lost.
    [[nodiscard]] Host* reporter(const consensus::Server& server) const;
    [[nodiscard]] std::string rpc_host(const ServerId& id) const;
    [[nodiscard]] Duration limit() const { return settings_.peers.poll_timeout + 2 * process_.world.distance; }

    Process& process_;
    const config::Settings& settings_;
    std::vector<consensus::Server> others_;
    std::uint64_t round_{0};
};

}  // namespace conductor::sim::hosts
