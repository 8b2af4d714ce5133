// Assertions that stay enabled in release builds. A server with a broken invariant aborts, and its peers elect
// another leader. Use them only for bugs of this program; a failure of a peer or a disk is a Result. Any
// thread.
#pragma once

namespace conductor {

/// Writes `file:line: check failed: condition` to standard error and aborts. Allocates nothing.
[[noreturn]] void check_failed(const char* condition, const char* file, int line) noexcept;

}  // namespace conductor

/// Check one condition at a time, so that the message identifies the failure.
#define CONDUCTOR_CHECK(condition) \
    (static_cast<bool>(condition) ? void() : ::conductor::check_failed(#condition, __FILE__, __LINE__))
