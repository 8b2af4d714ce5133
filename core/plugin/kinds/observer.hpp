// Passes one event to an observer plugin. Core thread; calls back through Post.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/lib/base/json_write.hpp"
#include "core/plugin/kinds/instance.hpp"

namespace conductor::plugin {

/// As `conductor_event`.
struct ObservedEvent {
    std::int64_t unix_ms{0};
    std::uint64_t term{0};
    bool planned{false};
    std::string kind{};
    std::string member{};
    std::string reason{};
    std::string by{};
    std::string line{};
    std::string json{};
};

/// For one event, unless the plugin or its table sets another.
inline constexpr std::chrono::seconds observer_timeout{10};

/// Makes the texts printable, and adds the JSON, which ends with the members of `more`. `line` gets the name of
/// the network, if there is one.
[[nodiscard]] ObservedEvent completed(ObservedEvent event, const std::string& sender,
                                      const std::string& network, const json::Object& more = {});

/// `instance` must be open.
void observe(Instance& instance, const ObservedEvent& event, Instance::Limit limit,
             std::function<void(Result<conductor_status, CallError>)> done);

/// Whether the observer is to get the event again after this error.
[[nodiscard]] bool may_pass(const CallError& error);

}  // namespace conductor::plugin
