// The enumerations of a report, and their names in `conductor_status`, which never change. Pure; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/conductor/peer_status/table.hpp"
#include "core/conductor/peer_status/wait_reason.hpp"

namespace conductor::report {

using peer_status::Continuation;
using peer_status::Health;
using peer_status::WaitReason;

enum class Verdict : std::uint8_t { unknown, healthy, degraded, unhealthy };
enum class TlsMode : std::uint8_t { unknown, off, prefer, require };
/// How the head of a member's node relates to the member's own log, judged by hashes. `on_chain`: one of the
/// two heads descends from the other.
enum class Branch : std::uint8_t { unknown, on_chain, forked };

// clang-format off
/// cluster_view::describe() has the meaning of each.
enum class EventKind : std::uint8_t {
    unknown, unhealthy, transfer, sequencer_stopped, stepped_down, leader_lost, elected, new_leader,
    sequencer_started, last_block, first_block, paused, drained, resumed, override_on, override_off, founded,
    voter_added, nonvoter_added, demoted, removed, head_reset, reorganisation, plugin_crashed, waived, stopped,
    waits
};
// clang-format on

[[nodiscard]] std::string_view to_text(Verdict verdict);
[[nodiscard]] std::string_view to_text(TlsMode mode);
[[nodiscard]] std::string_view to_text(EventKind kind);

// These return `unknown` for any other text.
[[nodiscard]] Verdict read_verdict(std::string_view text);
[[nodiscard]] TlsMode read_tls_mode(std::string_view text);
[[nodiscard]] EventKind read_event_kind(std::string_view text);

/// A name from a later version has the value `unknown`, and keeps its text, so that it can be shown and passed
/// on. `read` is the inverse of `to_text(E)`.
template <class E, E (*read)(std::string_view)>
class OpenEnum {
public:
    OpenEnum(E value = E::unknown) : value_{value}, text_{to_text(value)} {}
    explicit OpenEnum(std::string_view text) : value_{read(text)}, text_{text} {}

    [[nodiscard]] E value() const { return value_; }
    [[nodiscard]] const std::string& text() const { return text_; }
    /// The member has named nothing.
    [[nodiscard]] bool empty() const { return text_.empty(); }
    friend bool operator==(const OpenEnum&, const OpenEnum&) = default;
    friend bool operator==(const OpenEnum& open, E value) { return open.value_ == value; }

private:
    E value_;
    std::string text_;
};

using ReportedHealth = OpenEnum<Health, peer_status::health_of>;
using ReportedContinuation = OpenEnum<Continuation, peer_status::continuation_of>;
using ReportedVerdict = OpenEnum<Verdict, read_verdict>;
using ReportedTlsMode = OpenEnum<TlsMode, read_tls_mode>;
using ReportedKind = OpenEnum<EventKind, read_event_kind>;

}  // namespace conductor::report
