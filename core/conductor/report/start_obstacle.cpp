#include "core/conductor/report/start_obstacle.hpp"

#include <algorithm>
#include <array>

namespace conductor::cluster_view {

namespace {

constexpr auto start_codes = std::to_array<std::string_view>({"unknown",
                                                              "unconfirmed",
                                                              "no_first_poll",
                                                              "peer_overridden",
                                                              "peer_active",
                                                              "peer_ahead",
                                                              "no_unsafe_head",
                                                              "head_unreadable",
                                                              "behind",
                                                              "not_inserted",
                                                              "post_failed",
                                                              "post_too_large",
                                                              "payload_corrupt",
                                                              "fork",
                                                              "rival_of_override",
                                                              "payload_unavailable",
                                                              "commit_failed",
                                                              "start_failed",
                                                              "left",
                                                              "other_sequencer",
                                                              "peer_silent"});
static_assert(start_codes.size() == static_cast<std::size_t>(StartReason::peer_silent) + 1);

}  // namespace

std::string_view code_of(StartReason reason) {
    return start_codes.at(static_cast<std::size_t>(reason));
}

StartReason read_start_reason(std::string_view code) {
    const auto found = std::ranges::find(start_codes, code);
    return found == start_codes.end() ? StartReason::unknown
                                      : static_cast<StartReason>(found - start_codes.begin());
}

}  // namespace conductor::cluster_view
