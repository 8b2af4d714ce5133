// The signals of a process that runs a plugin. A program that the plugin starts would inherit blocked and
// ignored signals, and could then not be ended. It inherits no handler.
#pragma once

#include <initializer_list>

namespace conductor::plugin {

/// Unblocks all signals. Those that were ignored, and `outlived`, get a handler that does nothing. Call while
/// there is no other thread.
void use_ordinary_signals(std::initializer_list<int> outlived);

}  // namespace conductor::plugin
