#include "core/raft/consensus/sole_survivor.hpp"

#include <algorithm>

#include "core/raft/consensus/membership.hpp"

namespace conductor::consensus {

namespace {

// The lost members may have reached terms that this member never saw. The new entry must not have the index
// and term of one of their entries, or Raft would take the two for equal.
constexpr std::uint64_t term_jump = 1000;

}  // namespace

Result<SurvivorWrites, ErrorText> plan_sole_survivor(const Survivor& survivor, const std::string& address,
                                                     std::uint64_t random) {
    const auto& self = survivor.identity.member;
    const Configuration sole{{{self, address, Suffrage::voter}}};
    if (const auto fault = fault_of(sole)) return ErrorText{*fault};
    if (survivor.last.index == LogIndex{}) return ErrorText{"the log is empty, so there is nothing to recover"};

    const Term term{survivor.hard_state.term.value() + term_jump};
    SurvivorWrites writes;
    writes.identity = {self, ClusterId::from(random, term), survivor.identity.former};
    auto& former = writes.identity.former;
    for (const auto& server : survivor.configuration.servers)
        if (server.id != self && std::ranges::find(former, server.id) == former.end())
            former.push_back(server.id);

    writes.entry.position = {term, survivor.last.index.next()};
    writes.entry.type = EntryType::configuration;
    writes.entry.configuration = std::make_shared<Configuration>(sole);
    writes.hard_state = survivor.hard_state;
    writes.hard_state.term = term;
    writes.released = HardState{term, term, HardState::itself};
    return writes;
}

}  // namespace conductor::consensus
