// Base class for observers, which are told what the member's history records.
#pragma once

#include <conductor/cpp/host.hpp>

namespace conductor {
inline namespace sdk_0_3 {

namespace detail {
template <class T>
conductor_status observe(void* self, const conductor_call* call, const conductor_event* event) noexcept {
    if (!CONDUCTOR_HAS(conductor_event, event, json)) return CONDUCTOR_INTERNAL;
    return guarded(call, [&] {
        plugin_of<T>(self).observe(*call, *event);
        return conductor_status{CONDUCTOR_OK};
    });
}
}  // namespace detail

class Observer : public Plugin {
public:
    static constexpr const char* kind = CONDUCTOR_OBSERVER;
    template <class T>
    static constexpr conductor_observer table{sizeof(conductor_observer), 0, &detail::observe<T>};

    /// Returns before the deadline. To get the event again, throw a Failure with UNREACHABLE, REMOTE_ERROR or
    /// TIMED_OUT. To pass over a problem that another member may post, throw one with ALREADY. [worker]
    virtual void observe(const conductor_call& call, const conductor_event& event) = 0;
};

}  // namespace sdk_0_3
}  // namespace conductor

#define CONDUCTOR_EXPORT_OBSERVER(T) CONDUCTOR_EXPORT_PLUGINS(T)
