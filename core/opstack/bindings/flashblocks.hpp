// Starts the flashblocks relay (core/opstack/relay) if `rollupboost.ws-url` is set. Core thread.
#pragma once

#include <memory>

#include "core/config/settings.hpp"
#include "core/lib/auth/caller_book.hpp"
#include "core/lib/base/result.hpp"
#include "core/opstack/relay/relay.hpp"

namespace conductor::opstack {

/// Fails if a URL or `rollupboost.ws-ca` is invalid. Opens no port.
[[nodiscard]] Result<relay::BuilderOptions, ErrorText> relay_builder_options(const config::Settings& settings);

/// Returns null if no URL is set. The relay's thread uses `is_leader` and `metrics` until the relay is
/// destroyed.
[[nodiscard]] Result<std::unique_ptr<relay::Relay>, ErrorText> start_flashblocks_relay(
    const config::Settings& settings, const relay::IsLeader& is_leader, metrics::Metrics& metrics,
    tls::LivePolicy tls = {}, std::shared_ptr<auth::CallerBook> callers = {});

}  // namespace conductor::opstack
