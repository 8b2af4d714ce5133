// Runs the SDK's conformance suite on one plugin. The library's code runs on the calling thread, so call this
// in a child process.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/plugin/loading/library.hpp"
#include "core/plugin/loading/options.hpp"

namespace conductor::conductorctl {

struct RuleResult {
    std::string name;
    std::string problem;  ///< empty: passed
    std::string note;     ///< further detail
};

struct RuleListener {
    std::function<void(const std::string& name)> begins;  ///< names a rule even if it never ends
    std::function<void(const RuleResult&)> ended;
};

/// Checks the options `given`, which replace the plugin's defaults, then the rules of
/// conductor/testing/rules.hpp.
void run_conformance_suite(const plugin::Library& library, const plugin::Descriptor& descriptor,
                           const std::vector<config::TomlEntry>& given, const RuleListener& report);

}  // namespace conductor::conductorctl
