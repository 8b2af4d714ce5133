// TEMPORARY: the former names of chain_log's types.
#pragma once

#include "core/chain_log/chain_log.hpp"

namespace conductor::raft_node {
using RaftNode = chain_log::ChainLog;
using chain_log::ConfirmedHead;
using chain_log::Events;
using chain_log::Options;
}  // namespace conductor::raft_node
