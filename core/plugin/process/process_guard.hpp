// Checks after each plugin call for damage that the host cannot prevent. A replaced signal handler is restored,
// with a warning. If the plugin closed the daemon's descriptors, their numbers may have been reused for other
// files, so the process aborts and names the plugin.
#pragma once

#include <functional>
#include <string>

#include "core/plugin/process/crash.hpp"

namespace conductor::plugin {

/// Records the current signal handlers and enables the checks. Call at the start, before any plugin runs.
/// `warn` is called on worker threads. Without it the handlers are left alone: in a plugin's own process they
/// belong to the runtime of its language.
void arm_process_guard(std::function<void(const std::string& line)> warn);

/// Call on the worker after a plugin call and before delivering its result. Does nothing before
/// arm_process_guard().
void verify_descriptors(const CrashLabel& label, const char* call_name);
/// The same for signal handlers. It may run after the result was delivered.
void restore_handlers(const CrashLabel& label, const char* call_name);

}  // namespace conductor::plugin
