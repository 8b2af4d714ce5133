// Writes and reads the result of `conductor_peerStatus`, and writes that of `conductor_peers`. Numbers and
// times are JSON integers; unknown values are null. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/conductor/peer_status/table.hpp"

namespace conductor::peer_status {

[[nodiscard]] std::string status_json(const Status& status);
[[nodiscard]] std::string table_json(const View& view);

/// Empty unless `text` has an id, the protocol `conductord` and the right type for every known key. A missing
/// or null value is unknown. Other keys are ignored, because a later version may add some.
[[nodiscard]] std::optional<Status> read_status(std::string_view text);

[[nodiscard]] std::string seen_overrides_json(const std::vector<SeenOverride>& seen);
/// Skips entries that it cannot read.
[[nodiscard]] std::vector<SeenOverride> read_seen_overrides(std::string_view text);

[[nodiscard]] std::string chain_json(const ChainIdentity& chain);
/// A damaged text gives an unknown chain.
[[nodiscard]] ChainIdentity read_chain(std::string_view text);

}  // namespace conductor::peer_status
