#include "core/daemon/node/driver_queries.hpp"

#include <utility>

#include "core/lib/runtime/clock.hpp"
#include "core/opstack/bindings/node_admin.hpp"

namespace conductor::daemon {

namespace {

// A node's own head lags behind that of its execution client for a moment after each block.
constexpr Duration own_head_settles_after = std::chrono::seconds{3};

std::optional<control::Head> head_if_any(const std::optional<plugin::Block>& block) {
    return block ? std::optional{control::Head{block->number, block->hash}} : std::nullopt;
}

}  // namespace

control::CallPort& DriverQueries::node_calls() {
    return port_ != nullptr ? static_cast<control::CallPort&>(*port_) : no_node_;
}

void DriverQueries::confirm_stop(StopConfirmed done) {
    tasks_.spawn(node_.executor(), opstack::confirm_stop(node_, std::move(done)));
}

void DriverQueries::probe_override(std::function<void(bool)> done) {
    if (!opstack::can_probe_override(settings_)) return done(false);
    tasks_.spawn(node_.executor(), opstack::probe_override(node_, probes_, std::move(done)));
}

void DriverQueries::read_head(HeadDone done) {
    tasks_.spawn(node_.executor(), head(std::move(done)));
}

DriverQueries::Task DriverQueries::head(HeadDone done) {
    const auto found = co_await node_.head(settings_.node.timeout);
    if (!found) co_return done(failure_of(found.error()));
    if (std::exchange(newest_, *found) != *found) newest_since_ = now();
    done(control::Link{{found->number, found->hash}, found->parent});
}

// A commit may wait for this answer, and needs its response even during the shutdown.
void DriverQueries::read_block(BlockNumber number, std::function<void(control::Answer)> done) {
    if (!tasks_.spawn(node_.executor(), block(number, done))) done(control::Failed{});
}

DriverQueries::Task DriverQueries::block(BlockNumber number, std::function<void(control::Answer)> done) {
    control::Answer answer = control::Failed{control::FailureKind::not_found, {}};
    try {
        const auto found = co_await node_.block_at(number);
        if (!found) {
            answer = failure_of(found.error());
        } else if (const auto held = head_if_any(*found)) {
            answer = control::HeadIs{*held};
        }
    } catch (const boost::system::system_error&) {
        answer = control::Failed{};  // stop() has cancelled the call
    }
    done(std::move(answer));
}

void DriverQueries::read_evidence(const control::Link& newest, EvidenceDone done) {
    // A later look may have read another head. A failure would count against the node, so it is asked anyway.
    const plugin::Block asked{newest.block.number, newest.block.hash, newest.parent, newest_.timestamp_s};
    tasks_.spawn(node_.executor(), evidence(asked, std::move(done)));
}

// Without the driver's evidence the node's own head is still worth knowing: the operator can reset to it.
DriverQueries::Task DriverQueries::evidence(plugin::Block newest, EvidenceDone done) {
    const auto found = co_await node_.reorganisation(newest, settings_.node.timeout);
    if (found) co_return done(member::Evidence{head_if_any(found->head), head_if_any(found->settled)});
    if (found.error().status != CONDUCTOR_UNSUPPORTED) co_return done(failure_of(found.error()));
    member::Evidence unproven{.of_protocol = false};
    if (now() - newest_since_ >= own_head_settles_after) {
        const auto own = co_await node_.own_head(settings_.node.timeout);
        if (own && own->number < newest.number) unproven.own_head = own;
    }
    done(unproven);
}

void DriverQueries::read_traits(TraitsDone done) {
    tasks_.spawn(node_.executor(), traits(std::move(done)));
}

DriverQueries::Task DriverQueries::traits(TraitsDone done) {
    const auto found = co_await node_.traits(settings_.node.timeout);
    if (!found) co_return done(failure_of(found.error()));
    done(*found);
}

void DriverQueries::read_chain(ChainDone done) {
    tasks_.spawn(node_.executor(), chain_facts(std::move(done)));
}

DriverQueries::Task DriverQueries::chain_facts(ChainDone done) {
    const auto answer = co_await chain_.ask();
    done(answer);
}

void DriverQueries::read_conductor_flag(std::function<void(control::Answer)> done) {
    if (port_ == nullptr)
        return done(control::Failed{control::FailureKind::unsupported, "a witness has no node"});
    port_->probe_again(settings_.node.timeout, std::move(done));
}

// The call may have to wait for a stop that hangs.
void DriverQueries::read_payload(const control::Head& block, PayloadDone done) {
    if (port_ == nullptr) return done(ErrorText{"a witness has no node"});
    port_->payload_of(block, 2 * settings_.node.timeout, std::move(done));
}

}  // namespace conductor::daemon
