// The common part of the C++17 layer: text conversion, exceptions as status codes, and the export of symbol and
// note. Header only. Each SDK version has its own inline namespace, so libraries built with different versions
// share no symbol. No exception reaches the host.
#pragma once

#include <conductor/services.h>
#include <conductor/cpp/declarations.hpp>
#include <conductor/cpp/options.hpp>

#include <array>
#include <cstdint>
#include <cstring>
#include <exception>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

namespace conductor {
inline namespace sdk_0_3 {

class Host;

inline conductor_text text(std::string_view s) noexcept {
    return {s.data(), s.size()};
}
inline std::string_view view(conductor_text t) noexcept {
    return {t.data, t.size};
}

/// False if this or an earlier write was truncated. A sink without a function discards the text and gives true.
inline bool write(const conductor_sink& to, std::string_view s) noexcept {
    return to.append == nullptr || to.append(to.self, text(s)) == 1;
}

/// A sink that appends to `s`. It reports truncation if memory runs out.
inline conductor_sink into(std::string& s) noexcept {
    return {&s, [](void* self, conductor_text t) noexcept -> std::int32_t {
                try {
                    if (t.size != 0) static_cast<std::string*>(self)->append(t.data, t.size);
                    return 1;
                } catch (...) {
                    return 0;
                }
            }};
}

/// Throw this to end a call with a status. The host receives the message as the error text.
struct Failure : std::runtime_error {
    Failure(conductor_status code, const std::string& why) : std::runtime_error(why), status(code) {}
    conductor_status status;
};

/// Times in nanoseconds; 0 leaves the choice to the host.
struct About {
    const char *id, *name, *version, *summary;
    std::uint64_t interval_ns = 0, timeout_ns = 0;
};

/// Common base of all kinds. A plugin class needs `static constexpr About about` and a constructor that takes a
/// Host. Options, metrics and reasons are empty unless it declares them. `reasons` may end with nullptr.
class Plugin {
public:
    static constexpr std::array<conductor_option, 0> options{};
    static constexpr std::array<conductor_metric, 0> metrics{};
    static constexpr std::array<const char*, 0> reasons{};
    static constexpr std::uint32_t flags = 0;  ///< CONDUCTOR_SINGLE
    /// A table beside that of the plugin's kind. The base class of a kind may have some.
    template <class T>
    static const void* further_table(const char* /*id*/) noexcept {
        return nullptr;
    }

    Plugin() = default;
    Plugin(const Plugin&) = delete;
    Plugin& operator=(const Plugin&) = delete;
    virtual ~Plugin() = default;

    /// Threads begin here, not in the constructor. [worker]
    virtual void start(const conductor_call&) {}
    /// Join threads here. May be called without start(), and twice. [worker]
    virtual void stop(const conductor_call&) {}
};

namespace detail {

/// Runs `f` and converts an exception to a status. Rejects a `call` that is shorter than in ABI 0.1, so that
/// plugins can read all of its members.
template <class F>
conductor_status guarded(const conductor_call* call, F&& f) noexcept {
    if (call == nullptr || !CONDUCTOR_HAS(conductor_call, call, error)) return CONDUCTOR_INTERNAL;
    const auto report = [call](const char* why) noexcept { (void)write(call->error, why); };
    try {
        return f();
    } catch (const Failure& e) {
        report(e.what());
        return e.status;
    } catch (const std::exception& e) {
        report(e.what());
        return CONDUCTOR_INTERNAL;
    } catch (...) {
        report("unknown exception");
        return CONDUCTOR_INTERNAL;
    }
}

template <class T>
struct Box {
    template <class HostHandle>
    explicit Box(HostHandle host) : table{}, plugin(host) {}
    conductor_plugin table;
    T plugin;
};

template <class T>
T& plugin_of(void* self) noexcept {
    return static_cast<Box<T>*>(self)->plugin;
}

/// The C interface finds the end of the reasons by a null pointer.
template <class T>
constexpr auto terminated_reasons() noexcept {
    std::array<const char*, std::size(T::reasons) + 1> all{};
    std::size_t at = 0;
    for (const char* reason : T::reasons) all[at++] = reason;
    return all;
}

template <class T>
struct Glue {
    static const conductor_descriptor* describe() noexcept {
        static const auto reasons = terminated_reasons<T>();
        static constexpr conductor_descriptor descriptor{sizeof(conductor_descriptor),
                                                         T::flags,
                                                         static_cast<std::uint32_t>(std::size(T::options)),
                                                         sizeof(conductor_option),
                                                         static_cast<std::uint32_t>(std::size(T::metrics)),
                                                         sizeof(conductor_metric),
                                                         T::about.id,
                                                         T::kind,
                                                         T::about.name,
                                                         T::about.version,
                                                         T::about.summary,
                                                         std::data(T::options),
                                                         std::data(T::metrics),
                                                         reasons.data(),
                                                         T::about.interval_ns,
                                                         T::about.timeout_ns};
        return &descriptor;
    }

    static conductor_status start(void* self, const conductor_call* call) noexcept {
        return guarded(call, [&] {
            plugin_of<T>(self).start(*call);
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static void stop(void* self, const conductor_call* call) noexcept {
        (void)guarded(call, [&] {
            plugin_of<T>(self).stop(*call);
            return conductor_status{CONDUCTOR_OK};
        });
    }
    static void destroy(void* self) noexcept { delete static_cast<Box<T>*>(self); }
    static const void* extension(void*, const char* id) noexcept {
        if (id == nullptr) return nullptr;
        if (std::strcmp(id, T::kind) == 0) return &T::template table<T>;
        return T::template further_table<T>(id);
    }
    template <class HostHandle>
    static conductor_status create(const conductor_host* host, const conductor_call* call,
                                   const conductor_plugin** out) noexcept {
        if (host == nullptr || !CONDUCTOR_HAS(conductor_host, host, service)) return CONDUCTOR_UNSUPPORTED;
        return guarded(call, [&] {
            auto* box = new Box<T>(HostHandle{host});  // NOLINT(bugprone-unhandled-exception-at-new): guarded
            box->table = {sizeof(conductor_plugin), 0, box, &start, &stop, &destroy, &extension};
            *out = &box->table;
            return conductor_status{CONDUCTOR_OK};
        });
    }
};

template <class HostHandle, class... Ts>
struct Library {
    static const conductor_descriptor* describe(std::uint32_t index) noexcept {
        const std::array all{Glue<Ts>::describe()...};
        return index < all.size() ? all[index] : nullptr;
    }
    static conductor_status create(const char* id, const conductor_host* host, const conductor_call* call,
                                   const conductor_plugin** out) noexcept {
        if (id == nullptr) return CONDUCTOR_UNSUPPORTED;
        conductor_status status = CONDUCTOR_UNSUPPORTED;
        (void)((std::strcmp(id, Ts::about.id) == 0 &&
                (status = Glue<Ts>::template create<HostHandle>(host, call, out), true)) ||
               ...);
        return status;
    }
    static constexpr conductor_entry entry() noexcept {
        return {sizeof(conductor_entry),
                CONDUCTOR_ABI_MAGIC,
                CONDUCTOR_ABI_MAJOR,
                CONDUCTOR_ABI_MINOR,
                0,
                0,
                &describe,
                &create};
    }
};

#define CONDUCTOR_TEXT_OF_(x) #x
#define CONDUCTOR_TEXT_OF(x) CONDUCTOR_TEXT_OF_(x)

/// One ELF note. It identifies the plugin before the library is loaded.
struct Note {
    std::uint32_t name_size = 11, text_size = 244, type = 1;
    char name[12] = "conductord";
    char text[244] = {};
};
constexpr void add(Note& note, unsigned& at, std::string_view s) {
    for (const char c : s) note.text[at++] = c;
}
template <class T>
constexpr Note note_of() {
    static_assert(or_empty(T::about.id).size() + or_empty(T::about.version).size() + or_empty(T::kind).size() +
                          sizeof "abi=0.0\nkind=\nid=\nversion=\n" - 1 <=
                      sizeof Note::text,
                  "the id and the version are too long for the ELF note");
    Note note;
    unsigned at = 0;
    add(note, at,
        "abi=" CONDUCTOR_TEXT_OF(CONDUCTOR_ABI_MAJOR) "." CONDUCTOR_TEXT_OF(CONDUCTOR_ABI_MINOR) "\nkind=");
    add(note, at, T::kind);
    add(note, at, "\nid=");
    add(note, at, T::about.id);
    add(note, at, "\nversion=");
    add(note, at, T::about.version);
    add(note, at, "\n");
    return note;
}
template <class... Ts>
constexpr std::array<Note, sizeof...(Ts)> notes_of() {
    check_library<Ts...>();
    return {note_of<Ts>()...};
}

}  // namespace detail
}  // namespace sdk_0_3
}  // namespace conductor

/// Exports these classes as the plugins of this library: once per library, at global scope.
#define CONDUCTOR_EXPORT_PLUGINS(...)                                                                          \
    [[gnu::used, gnu::retain, gnu::section(".note.conductord"),                                                \
      gnu::aligned(4)]] static constexpr auto conductor_notes_ = ::conductor::detail::notes_of<__VA_ARGS__>(); \
    extern "C" [[gnu::visibility("default")]] const conductor_entry conductor_plugin_v1;                       \
    const conductor_entry conductor_plugin_v1 =                                                                \
        ::conductor::detail::Library<::conductor::Host, __VA_ARGS__>::entry();
