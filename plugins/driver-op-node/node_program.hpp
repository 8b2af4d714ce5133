// The programs that offer op-node's admin API, how each is recognised, and what it needs (docs/nodes.md).
#pragma once

#include <conductor/cpp/sequencer_driver.hpp>

namespace admin {

enum class Program : std::uint8_t {
    silent,  ///< it has not responded yet
    unrecognised,
    op_node,
    kona,
    base,
};

/// The program that has given this answer to `opp2p_self`. A failure says nothing new, so `last` stays.
[[nodiscard]] Program program_of(const conductor::Answer& self, Program last);

/// Any other program counts as op-node.
[[nodiscard]] conductor::NodeTraits traits_of(Program program);

}  // namespace admin
