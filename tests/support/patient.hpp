// The timeouts of tests/support/patient.env, for tests that are not about timing.
#pragma once

#include <map>
#include <string>

namespace conductor::test {

/// The variables of patient.env and `more`. A value in `more` wins. Throws if the file cannot be read.
[[nodiscard]] std::map<std::string, std::string> patient_timeouts(std::map<std::string, std::string> more = {});

}  // namespace conductor::test
