// Implements `select` of the service conductor.host.rpc/1: finds a value in a JSON text by an RFC 6901 pointer,
// without building a tree. If a key occurs twice, the last one counts, as in Go. Pure.
#pragma once

#include <conductor/services.h>

namespace conductor::plugin {

/// See `select` in services.h for the contract. Never writes beyond `out->size`.
[[nodiscard]] conductor_status json_select(conductor_text json, conductor_text pointer,
                                           conductor_json* out) noexcept;

}  // namespace conductor::plugin
