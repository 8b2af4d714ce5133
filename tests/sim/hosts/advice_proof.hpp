// Proves the advice of `conductorctl status`. For each single fault and each pair of faults, an operator does
// what the first problem says, again and again. Within three commands the chain must run, or the advice must
// name what only a person can do. The advice must not fork the chain, stop a running one, or go round in a
// circle. If it says that no node has the replicated head, that must be true, and the named reset must work.
// After a single fault the first problem must name its cause, and explain all others. After its repair no
// problem may stay open, neither in `status` nor in a chat.
#pragma once

#include <cstddef>
#include <string>

#include "world.hpp"

namespace conductor::sim::hosts {

/// The single faults come first.
[[nodiscard]] std::size_t advice_cases();
[[nodiscard]] std::string advice_case_name(std::size_t number);
/// Returns how the case has ended, for the summary. Throws a Violation.
std::string prove_advice(World& world, std::size_t number);

/// Plays a random sequence of faults, commands and repairs before the judge of chat.hpp. Throws a Violation.
std::string prove_chat(World& world);
/// The same for the node and the override of a member that has lost both others.
std::string prove_chat_in_disaster(World& world);

}  // namespace conductor::sim::hosts
