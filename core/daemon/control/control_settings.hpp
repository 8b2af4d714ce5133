// Builds the settings of the control loop from the configuration. Pure.
#pragma once

#include "core/conductor/control/health_scheduler.hpp"
#include "core/conductor/control/policy.hpp"
#include "core/conductor/member/member.hpp"
#include "core/config/settings.hpp"
#include "core/opstack/bindings/chain_facts.hpp"

namespace conductor::daemon {

/// `ready` is false until the node has been probed. `chain` may be empty.
[[nodiscard]] control::PolicySettings policy_settings(const config::Settings& settings, std::uint64_t seed,
                                                      const opstack::ChainFacts& chain = {});
[[nodiscard]] control::HealthSchedulerSettings health_scheduler_settings(const config::Settings& settings,
                                                                         std::vector<control::CheckPlan> plans);
[[nodiscard]] member::MembershipSettings membership_settings(const config::Settings& settings);
/// All of them together.
[[nodiscard]] member::Settings member_settings(const config::Settings& settings, std::string version,
                                               std::uint64_t seed, const opstack::ChainFacts& chain,
                                               std::vector<control::CheckPlan> plans);

}  // namespace conductor::daemon
