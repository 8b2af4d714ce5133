// A SequencerStart with its inputs. The test answers each call.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/conductor/control/sequencer_start.hpp"
#include "tests/unit/control/support.hpp"

namespace conductor::control::test {

struct StartAttempt {
    explicit StartAttempt(StartSettings settings = {},
                          std::vector<peer_status::PeerEntry> rows = {peer(peer_b), peer(peer_c)})
        : start{settings}, view{std::move(rows)} {}

    void begin() { take(start.begin(inputs())); }
    void answer(Answer with) { take(start.answered(now, with, inputs())); }
    void fail(FailureKind kind = FailureKind::remote_error, std::string text = "boom") {
        answer(Failed{kind, std::move(text)});
    }
    /// Up to the comparison of heads.
    void compare(std::optional<Head> replicated, Head node,
                 std::optional<BlockNumber> postable = BlockNumber{1}) {
        begin();
        REQUIRE(asks<ConfirmLeadership>());
        answer(Confirmed{term, replicated, replicated ? postable : std::nullopt});
        REQUIRE(asks<AskHead>());
        answer(HeadIs{node});
    }
    template <class Kind>
    [[nodiscard]] bool asks() const {
        const auto* task = std::get_if<Task>(&action);
        return task && std::holds_alternative<Kind>(*task);
    }
    [[nodiscard]] BlockHash start_head() const {
        REQUIRE(asks<StartSequencer>());
        return std::get<StartSequencer>(std::get<Task>(action)).head;
    }
    [[nodiscard]] const StartFailure& refusal() const {
        REQUIRE(std::holds_alternative<StartFailure>(action));
        return std::get<StartFailure>(action);
    }
    [[nodiscard]] ServerId handed_to() const {
        REQUIRE(std::holds_alternative<HandOver>(action));
        return std::get<HandOver>(action).target;
    }
    [[nodiscard]] StartInputs inputs() const { return {term, view, waived, newest, standing, may_transfer}; }
    void take(StartStep step) {
        action = std::move(step.action);
        for (auto& line : step.lines) lines.push_back(std::move(line));
    }

    Instant now{start_of_time};
    Term term{5};
    SequencerStart start;
    peer_status::View view;
    bool waived{false};
    std::optional<Head> newest;
    Standing standing;
    bool may_transfer{true};
    StartAction action;
    std::vector<Line> lines;
};

inline peer_status::PeerEntry ahead(const ServerId& id, std::uint64_t number) {
    auto row = peer(id);
    row.status.head = block(number);
    return row;
}

}  // namespace conductor::control::test
