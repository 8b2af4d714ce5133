// Parses the argument of `sim_fault`:
// {"method":"…","kind":"hang|error|nonsense","ms":N,"code":N,"status":N,"text":"…","effect":B,"times":N}. Pure.
#pragma once

#include "core/lib/base/json_scan.hpp"
#include "core/lib/base/result.hpp"
#include "tests/simnode/faults.hpp"

namespace conductor::simnode {

/// Defaults: every method, `hang`, code -32000, status 200, no effect, until cleared. An error names the key.
[[nodiscard]] Result<Fault, std::string> read_fault(const json::RawValue& spec);

}  // namespace conductor::simnode
