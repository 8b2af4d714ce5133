// The parts of the demo. Each starts its own processes in a temporary directory and removes both. Each throws
// Failed if a step fails.
#pragma once

#include <filesystem>

namespace conductor::demo {

/// conductord beside a node: bootstrap, resume, SIGKILL under load, an engine that stops and comes back.
void sequencing_part(const std::filesystem::path& conductord, const std::filesystem::path& simnode);

/// One conductord gets recorded blocks and is killed under load. No acknowledged block is lost.
void recorded_part(const std::filesystem::path& conductord, const std::filesystem::path& blocks);

/// A cluster of three: the leader is killed, transfers leadership, is cut off, and loses its quorum. At the end
/// every block is verified.
void cluster_part(const std::filesystem::path& conductord, const std::filesystem::path& simnode);

/// A reader of flashblocks follows the leader through a failover and counts the flashblocks that it missed.
void flashblocks_part(const std::filesystem::path& conductord, const std::filesystem::path& simnode);

}  // namespace conductor::demo
