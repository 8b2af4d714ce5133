// Replaces core/lib/base/check.hpp in the simulator's build. A failed check throws instead of aborting, so the
// simulator reports it as a violation of the seed.
#pragma once

#include <stdexcept>
#include <string>

#define CONDUCTOR_CHECK(condition) \
    (static_cast<bool>(condition) ? void() : throw std::logic_error{std::string{"check failed: "} + #condition})
