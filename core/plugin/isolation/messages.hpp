// The messages between the daemon and a plugin's process. Both run the same executable, so the format has no
// versions: a length, and then the fields in their order. A plugin's bug can write anything to the socket, so
// the reader trusts no length and no enumerator. Pure.
#pragma once

#include <variant>

#include "core/conductor/control/health_status.hpp"
#include "core/plugin/kinds/observer.hpp"

namespace conductor::plugin::isolation {

/// The daemon numbers the instances and the calls of a library, and reuses no number.
using InstanceNumber = std::uint64_t;
using CallNumber = std::uint64_t;

// ---- to the child

/// What the services of an instance need from the daemon. It is sent again whenever it changes.
struct Surroundings {
    std::uint32_t role{0};
    HttpEndpoints endpoints{};  ///< only those that the instance's options name
};
struct Create {
    std::string name{};
    std::string id{};
    OptionValues options{};
};
struct Judge {};
struct Stop {};

struct Request {
    using Body = std::variant<Surroundings, Create, Judge, ObservedEvent, Stop>;
    CallNumber call{0};
    InstanceNumber instance{0};
    SteadyTime deadline{};
    Body body{};
};

// ---- to the daemon

/// The library is loaded, or refused.
struct Described {
    std::string error{};  ///< why the library is refused
    std::vector<Descriptor> plugins{};
};
/// The plugin has returned from a call, perhaps too late.
struct Returned {
    CallNumber call{0};
    conductor_status status{CONDUCTOR_OK};
    std::string error{};
    control::Finding finding{};
    SteadyTime server_free_at{};
};
struct Logged {
    InstanceNumber instance{0};
    std::int32_t level{0};
    std::string message{};
    std::vector<LogPair> pairs{};
};
struct Measured {
    InstanceNumber instance{0};
    std::string name{};
    std::string label_value{};
    std::variant<double, std::uint64_t> value{};  ///< of a gauge, or the increase of a counter
};
/// All libraries of the process. It is sent again whenever the plugin has loaded another one.
struct Linked {
    LinkedFiles files{};
};
using Notice = std::variant<Described, Returned, Logged, Measured, Linked>;

[[nodiscard]] std::string encode(Request request);
[[nodiscard]] std::string encode(Notice notice);

/// Splits a stream into messages. It keeps at most one unfinished message.
template <class Message>
class MessageReader {
public:
    static constexpr std::size_t largest_message = std::size_t{1} << 20U;

    /// The messages that `bytes` completes. After an error the stream is useless.
    [[nodiscard]] Result<std::vector<Message>, ErrorText> take(std::string_view bytes);

private:
    std::string unread_;
};

}  // namespace conductor::plugin::isolation
