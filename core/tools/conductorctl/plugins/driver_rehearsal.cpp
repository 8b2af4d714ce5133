#include "core/tools/conductorctl/plugins/driver_rehearsal.hpp"

#include <algorithm>
#include <thread>
#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/tools/conductorctl/plugins/driver_trial.hpp"
#include "core/tools/conductorctl/plugins/stand_in.hpp"

namespace conductor::conductorctl {
namespace {

constexpr Duration stillness = std::chrono::seconds{3};        // longer than the usual block time
constexpr Duration block_patience = std::chrono::seconds{25};  // op-node allows itself 20 s for a block
constexpr Duration post_patience = std::chrono::seconds{10};

bool comes_true(Duration limit, const std::function<bool()>& condition) {
    for (const auto until = now() + limit; !condition();) {
        if (now() >= until) return false;
        std::this_thread::sleep_for(std::chrono::milliseconds{50});
    }
    return true;
}

/// An error counts as neither state.
bool sequencer_is(BlockingDriver& driver, bool running) {
    const auto active = driver.active();
    return active && *active == running;
}

class DriverRehearsal {
public:
    DriverRehearsal(BlockingDriver& driver, BlockingDriver* onlooker, const config::RpcSettings& conductor,
                    const Trial::Tell& tell)
        : driver_{driver}, onlooker_{onlooker}, stand_in_{conductor}, tell_{tell} {}

    void run() {
        check_node_is_unused();
        // Each rule begins in the state that the earlier one leaves, so the first failure ends the rehearsal.
        const auto keeps = [this](const char* rule, std::string (DriverRehearsal::*fault_in)()) {
            const auto fault = (this->*fault_in)();
            tell_({!fault.empty()     ? rule_broken
                   : untried_.empty() ? rule_kept
                                      : rule_not_checked,
                   rule, fault + std::exchange(untried_, {})});
            return fault.empty();
        };
        (void)(keeps("a start on a wrong head is refused", &DriverRehearsal::start_on_wrong_head) &&
               keeps("a start on the head brings blocks", &DriverRehearsal::start_on_head) &&
               keeps("active asks the node", &DriverRehearsal::ask_second_instance) &&
               keeps("a second start is harmless", &DriverRehearsal::start_again) &&
               keeps("no block follows a confirmed stop", &DriverRehearsal::stop_and_watch) &&
               keeps("a second stop is harmless", &DriverRehearsal::stop_again) &&
               keeps("a replayed block arrives", &DriverRehearsal::post_withheld_block));
        stand_in_.refuse_commits(false);
        tell_(leave_stopped(driver_));
    }

private:
    /// Keeps the last head if the node does not respond.
    const plugin::Block& head() {
        if (const auto found = driver_.head()) head_ = *found;
        return head_;
    }

    bool head_rises_above(BlockNumber number, Duration limit) {
        return comes_true(limit, [&] { return head().number > number; });
    }

    void check_node_is_unused() {
        if (!sequencer_is(driver_, false))
            throw CommandError{"refused: the sequencer runs, and a rehearsal needs a stopped one"};
        if (head_rises_above(head().number, stillness))
            throw CommandError{"refused: the stopped node gets new blocks, so another sequencer runs"};
        if (onlooker_ != nullptr) (void)onlooker_->active();  // an answer that it must not keep
        tell_({rule_kept, rehearsal_may_begin});
    }

    std::string start_on_wrong_head() {
        auto wrong = head().hash;
        wrong.bytes.back() ^= 1U;
        const auto started = driver_.start(head_.number.value() > 0 ? head_.parent : wrong);
        if (started) return "start_sequencer has succeeded; compare the heads if the node does not";
        return sequencer_is(driver_, false) ? ""
                                            : "start_sequencer has failed, but the sequencer is not stopped";
    }

    std::string start_on_head() {
        first_ = head();
        if (const auto started = driver_.start(first_.hash); !started) return started.error().text;
        if (!sequencer_is(driver_, true)) return "active does not report the start";
        return head_rises_above(first_.number, block_patience)
                   ? ""
                   : "no block has come; the node must commit to rpc.addr and rpc.port, without TLS";
    }

    // After a crash the daemon has a new instance, and stops only a sequencer that this instance reports.
    std::string ask_second_instance() {
        if (onlooker_ == nullptr) return not_checked("the driver allows no second instance");
        return sequencer_is(*onlooker_, true) ? ""
                                              : "a second instance does not report the start; ask the node "
                                                "each time, and remember nothing";
    }

    // The daemon repeats a start whose answer was lost, with a head that is old by then.
    std::string start_again() {
        if (const auto again = driver_.start(first_.hash); !again)
            return "it must return ALREADY, and has failed: " + again.error().text;
        if (!sequencer_is(driver_, true) || !head_rises_above(head().number, block_patience))
            return "the blocks have ended";
        const auto began = now();
        if (!head_rises_above(head_.number, block_patience)) return "the blocks have ended";
        block_time_ = now() - began;
        return {};
    }

    // The stop comes just before the next block is due, so that one which returns too early shows. The node may
    // still insert a block that it has committed before.
    std::string stop_and_watch() {
        std::this_thread::sleep_for(block_time_ * 3 / 4);
        if (const auto stopped = driver_.stop(); !stopped) return stopped.error().text;
        const auto committed = [this] {
            return stand_in_.last_acknowledged().value_or(StandIn::Commit{}).number;
        };
        auto last = committed();
        if (last == BlockNumber{}) last = head().number;
        if (!sequencer_is(driver_, false)) return "the sequencer still runs; return only when it has stopped";
        if (comes_true(std::max(2 * block_time_, stillness),
                       [&] { return std::max(head().number, committed()) > last; }))
            return "block " + std::to_string(last.value() + 1) +
                   " has come; return only when the node has stopped";
        return {};
    }

    std::string stop_again() {
        if (const auto again = driver_.stop(); !again)
            return "it must return ALREADY, and has failed: " + again.error().text;
        return sequencer_is(driver_, false) ? "" : "the sequencer is not stopped afterwards";
    }

    // A node does not insert a block whose commit has failed. That gives a valid block that it lacks.
    std::string post_withheld_block() {
        if (!stand_in_.last_acknowledged())
            return not_checked("the node commits no block to rpc.addr and rpc.port");
        const auto parent = head();
        stand_in_.refuse_commits(true);
        if (const auto started = driver_.start(parent.hash); !started)
            return "a start after the stop has failed: " + started.error().text;
        if (!comes_true(block_patience, [this] { return stand_in_.last_refused().has_value(); }))
            return "no block has come after a second start";
        // Base's node stops only after the commit, and kona-node inserts the block without one.
        if (!driver_.stop() || head() != parent)
            return not_checked("the node keeps a block whose commit has failed");
        const auto block = stand_in_.last_refused().value_or(StandIn::Commit{});
        const auto posted = driver_.ask<control::Done>(&BlockingDriver::Driver::post_payload, block.envelope);
        if (!posted) return posted.error().text;
        return comes_true(post_patience, [&] { return head().hash == block.hash; })
                   ? ""
                   : "post_payload has succeeded, but the block is not the head after 10 s";
    }

    std::string not_checked(const char* why) {
        untried_ = why;
        return {};
    }

    BlockingDriver& driver_;
    BlockingDriver* onlooker_;
    StandIn stand_in_;
    const Trial::Tell& tell_;
    plugin::Block head_;
    plugin::Block first_;  ///< the head before the first start
    Duration block_time_{};
    std::string untried_;
};

}  // namespace

void rehearse_driver(BlockingDriver& driver, BlockingDriver* onlooker, const config::RpcSettings& conductor,
                     const Trial::Tell& tell) {
    DriverRehearsal{driver, onlooker, conductor, tell}.run();
}

TrialRow leave_stopped(BlockingDriver& driver) {
    (void)driver.stop();
    if (comes_true(post_patience, [&] { return sequencer_is(driver, false); }))
        return {rule_kept, left_stopped};
    return {rule_broken, left_stopped, "the driver cannot stop it, so stop it by hand"};
}

}  // namespace conductor::conductorctl
