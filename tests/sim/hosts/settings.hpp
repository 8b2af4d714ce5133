// The settings of a host: those of its setup, read and converted by the daemon's own code.
#pragma once

#include "core/conductor/member/member.hpp"
#include "core/raft/consensus/raft.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::sim::hosts {

struct Host;

struct HostSettings {
    config::Settings daemon;
    config::LocalDaemon local;  ///< for conductorctl, whose operator always knows all members
    consensus::Settings raft;
    member::Settings member;
};

/// The seeds in the result are the same for all hosts.
[[nodiscard]] const HostSettings& settings_of(const Host& host);

}  // namespace conductor::sim::hosts
