// `tls.mode` together with the certificates that it uses. Any thread.
#pragma once

#include <cstdint>
#include <memory>

#include "core/lib/base/live.hpp"
#include "core/lib/tls/session.hpp"

namespace conductor::tls {

enum class Mode : std::uint8_t {
    off,
    prefer,   ///< accept both, and dial plain only if TLS fails
    require,  ///< the port's owner refuses plain connections, with its own exceptions
};

struct Policy {
    Mode mode{Mode::off};
    std::shared_ptr<const TlsTrust> trust{};  ///< from TlsTrust::load(); null only if `mode` is `off`
};

/// Null counts as `off`.
using LivePolicy = std::shared_ptr<const Live<Policy>>;

[[nodiscard]] inline Policy current(const LivePolicy& policy) {
    return policy ? *policy->get() : Policy{};
}

}  // namespace conductor::tls
