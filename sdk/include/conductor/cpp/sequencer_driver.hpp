// Base class for sequencer drivers. `conductor_sequencer_driver` in plugin.h has the contract of each call.
#pragma once

#include <conductor/node_traits.h>
#include <conductor/cpp/host.hpp>

#include <array>
#include <optional>
#include <type_traits>
#include <vector>

namespace conductor {
inline namespace sdk_0_3 {

enum class Outcome : std::int32_t { done = CONDUCTOR_OK, already = CONDUCTOR_ALREADY };

/// Keys and values, such as `chain_id` and `10`. Neither contains a line break.
using ChainFacts = std::vector<std::pair<std::string, std::string>>;

/// node_traits.h has the meaning of the flags.
struct NodeTraits {
    std::string name;
    std::uint32_t flags = 0;
};

class SequencerDriver;

namespace detail {
template <class T>
struct DriverGlue {
    static conductor_status start_sequencer(void* self, const conductor_call* call,
                                            const std::uint8_t* head) noexcept {
        return guarded(call, [&] {
            std::optional<Hash> hash;
            if (head != nullptr) std::memcpy(hash.emplace().data(), head, sizeof(Hash));
            return static_cast<conductor_status>(plugin_of<T>(self).start_sequencer(*call, hash));
        });
    }
    static conductor_status stop_sequencer(void* self, const conductor_call* call,
                                           std::uint8_t* head) noexcept {
        return guarded(call, [&] {
            Hash newest{};
            const auto outcome = plugin_of<T>(self).stop_sequencer(*call, newest);
            std::memcpy(head, newest.data(), newest.size());
            return static_cast<conductor_status>(outcome);
        });
    }
    static conductor_status active(void* self, const conductor_call* call, std::int32_t* out) noexcept {
        return guarded(call, [&] {
            *out = plugin_of<T>(self).active(*call) ? 1 : 0;
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static conductor_status conductor_enabled(void* self, const conductor_call* call,
                                              std::int32_t* out) noexcept {
        return guarded(call, [&] {
            *out = plugin_of<T>(self).conductor_enabled(*call) ? 1 : 0;
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static conductor_status unsafe_head(void* self, const conductor_call* call, conductor_block* out) noexcept {
        return guarded(call, [&] {
            *out = plugin_of<T>(self).unsafe_head(*call);
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static conductor_status block_at(void* self, const conductor_call* call, std::uint64_t number,
                                     conductor_block* out) noexcept {
        return guarded(call, [&] {
            *out = plugin_of<T>(self).block_at(*call, number);
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static conductor_status post_payload(void* self, const conductor_call* call,
                                         conductor_text envelope) noexcept {
        return guarded(call, [&] {
            return static_cast<conductor_status>(plugin_of<T>(self).post_payload(*call, view(envelope)));
        });
    }
    static conductor_status payload_at(void* self, const conductor_call* call, std::uint64_t number,
                                       conductor_sink envelope) noexcept {
        return guarded(call, [&] {
            const auto text = plugin_of<T>(self).payload_at(*call, number);
            return conductor_status{write(envelope, text) ? CONDUCTOR_OK : CONDUCTOR_TRUNCATED};
        });
    }
    // These call through the base class, because an older driver may use the names for other purposes.
    using Base = std::conditional_t<true, SequencerDriver, T>;
    static conductor_status override_conductor(void* self, const conductor_call* call) noexcept {
        return guarded(call, [&] {
            static_cast<Base&>(plugin_of<T>(self)).override_conductor(*call);
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static conductor_status chain_facts(void* self, const conductor_call* call, conductor_sink out) noexcept {
        return guarded(call, [&] {
            std::string lines;
            for (const auto& fact : static_cast<Base&>(plugin_of<T>(self)).chain_facts(*call))
                lines.append(fact.first).append("=").append(fact.second).push_back('\n');
            return conductor_status{write(out, lines) ? CONDUCTOR_OK : CONDUCTOR_TRUNCATED};
        });
    }
    static conductor_status node_status(void* self, const conductor_call* call, conductor_sink out) noexcept {
        return guarded(call, [&] {
            const auto object = static_cast<Base&>(plugin_of<T>(self)).node_status(*call);
            return conductor_status{write(out, object) ? CONDUCTOR_OK : CONDUCTOR_TRUNCATED};
        });
    }
    static conductor_status reorganisation(void* self, const conductor_call* call,
                                           const conductor_block* newest,
                                           conductor_reorganisation* out) noexcept {
        if (!CONDUCTOR_HAS(conductor_reorganisation, out, settled)) return CONDUCTOR_INTERNAL;
        return guarded(call, [&] {
            const auto found = static_cast<Base&>(plugin_of<T>(self)).reorganisation(*call, *newest);
            out->head = found.head;
            out->settled = found.settled;
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static conductor_status node_traits(void* self, const conductor_call* call, std::uint32_t* flags,
                                        conductor_sink name) noexcept {
        return guarded(call, [&] {
            const auto traits = static_cast<Base&>(plugin_of<T>(self)).node_traits(*call);
            *flags = traits.flags;
            return conductor_status{write(name, traits.name) ? CONDUCTOR_OK : CONDUCTOR_TRUNCATED};
        });
    }
    static constexpr conductor_node_traits traits_table{sizeof(conductor_node_traits), 0, &node_traits};
};

/// A host must know before an override whether the driver has the function, and cannot try it.
template <class T, class = void>
inline constexpr bool inherits_override = false;
template <class T>
inline constexpr bool inherits_override<T, std::void_t<decltype(&T::override_conductor)>> =
    std::is_same_v<decltype(&T::override_conductor), void (SequencerDriver::*)(const conductor_call&)>;
}  // namespace detail

/// All functions report errors by throwing Failure. They run one at a time, unless `driver_flags` has
/// CONDUCTOR_CONCURRENT_QUERIES.
class SequencerDriver : public Plugin {
public:
    static constexpr const char* kind = CONDUCTOR_SEQUENCER_DRIVER;
    static constexpr std::uint32_t driver_flags = 0;  ///< CONDUCTOR_NEEDS_NO_HEAD, CONDUCTOR_CONCURRENT_QUERIES
    template <class T>
    static constexpr conductor_sequencer_driver table{
        sizeof(conductor_sequencer_driver),
        T::driver_flags,
        &detail::DriverGlue<T>::start_sequencer,
        &detail::DriverGlue<T>::stop_sequencer,
        &detail::DriverGlue<T>::active,
        &detail::DriverGlue<T>::conductor_enabled,
        &detail::DriverGlue<T>::unsafe_head,
        &detail::DriverGlue<T>::block_at,
        &detail::DriverGlue<T>::post_payload,
        &detail::DriverGlue<T>::payload_at,
        detail::inherits_override<T> ? nullptr : &detail::DriverGlue<T>::override_conductor,
        &detail::DriverGlue<T>::chain_facts,
        &detail::DriverGlue<T>::node_status,
        &detail::DriverGlue<T>::reorganisation};
    template <class T>
    static const void* further_table(const char* id) noexcept {
        return std::strcmp(id, CONDUCTOR_NODE_TRAITS) == 0 ? &detail::DriverGlue<T>::traits_table : nullptr;
    }

    virtual Outcome start_sequencer(const conductor_call& call, const std::optional<Hash>& head) = 0;
    /// Leave `head` zero if the node does not report it.
    virtual Outcome stop_sequencer(const conductor_call& call, Hash& head) = 0;
    virtual bool active(const conductor_call& call) = 0;
    virtual bool conductor_enabled(const conductor_call&) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "this node cannot tell whether its conductor is enabled");
    }
    virtual conductor_block unsafe_head(const conductor_call& call) = 0;
    virtual conductor_block block_at(const conductor_call& call, std::uint64_t number) = 0;
    virtual Outcome post_payload(const conductor_call& call, std::string_view envelope) = 0;
    virtual std::string payload_at(const conductor_call&, std::uint64_t) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "the driver lacks the function payload_at");
    }
    virtual void override_conductor(const conductor_call&) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "the driver lacks the function override_conductor");
    }
    virtual ChainFacts chain_facts(const conductor_call&) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "the driver lacks the function chain_facts");
    }
    /// A JSON object. `{}` is enough: the host adds the head.
    virtual std::string node_status(const conductor_call&) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "the driver lacks the function node_status");
    }
    /// Begin with `{}`. Only `head` and `settled` of the result are read.
    virtual conductor_reorganisation reorganisation(const conductor_call&, const conductor_block& /*newest*/) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "the driver lacks the function reorganisation");
    }
    virtual NodeTraits node_traits(const conductor_call&) {
        throw Failure(CONDUCTOR_UNSUPPORTED, "the driver lacks the function node_traits");
    }
};

}  // namespace sdk_0_3
}  // namespace conductor

#define CONDUCTOR_EXPORT_SEQUENCER_DRIVER(T) CONDUCTOR_EXPORT_PLUGINS(T)
