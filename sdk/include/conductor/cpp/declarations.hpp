// Checks at compile time what a plugin class declares: `about`, `options`, `metrics` and `reasons`. It rejects
// only what cannot work as written. C++17, header only.
#pragma once

#include <conductor/plugin.h>

#include <cstddef>
#include <iterator>
#include <string_view>
#include <type_traits>

namespace conductor {
inline namespace sdk_0_3 {
namespace detail {

enum class Mistake { none, unnamed, twice, no_choices, bad_default, gap, bad_slug };

inline constexpr std::size_t most_declared = 256;
inline constexpr std::size_t longest_reason = 64;

constexpr std::string_view or_empty(const char* text) {
    return text == nullptr ? std::string_view{} : std::string_view{text};
}

/// True if `text` is not empty, and has no control character and none of `forbidden`.
constexpr bool is_line(std::string_view text, std::string_view forbidden = {}) {
    for (const char c : text) {
        if (static_cast<unsigned char>(c) < ' ') return false;
        for (const char other : forbidden)
            if (c == other) return false;
    }
    return !text.empty();
}

constexpr bool is_slug(std::string_view text) {
    for (const char c : text)
        if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '.' && c != '_' && c != '-') return false;
    return !text.empty() && text.size() <= longest_reason;
}

constexpr bool is_choice(std::string_view value, std::string_view choices) {
    for (std::size_t begin = 0, end = 0; end <= choices.size(); ++end) {
        if (end < choices.size() && choices[end] != '|') continue;
        if (choices.substr(begin, end - begin) == value) return true;
        begin = end + 1;
    }
    return false;
}

/// The host checks the rest, such as bounds and units, when it uses the default.
constexpr bool default_fits(const conductor_option& option) {
    if (option.fallback == nullptr) return true;
    const std::string_view value{option.fallback};
    if (option.type == CONDUCTOR_BOOL) return value == "true" || value == "false";
    if (option.type == CONDUCTOR_CHOICE) return is_choice(value, or_empty(option.choices));
    if (option.type == CONDUCTOR_DURATION) return value == "0" || (!value.empty() && value.back() > '9');
    if (option.type != CONDUCTOR_INT) return true;
    for (const char c : value)
        if ((c < '0' || c > '9') && c != '-' && c != '+') return false;
    return !value.empty();
}

template <class Row>
constexpr Mistake mistake_in_names(const Row* rows, std::size_t count, const char* Row::* name) {
    for (std::size_t i = 0; i < count; ++i) {
        const auto own = or_empty(rows[i].*name);
        if (own.empty()) return Mistake::unnamed;
        for (std::size_t earlier = 0; earlier < i; ++earlier)
            if (own[0] == (rows[earlier].*name)[0] && own == rows[earlier].*name) return Mistake::twice;
    }
    return Mistake::none;
}

constexpr Mistake mistake_in(const conductor_option* options, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
        if (options[i].type == CONDUCTOR_CHOICE && or_empty(options[i].choices).empty())
            return Mistake::no_choices;
        if (!default_fits(options[i])) return Mistake::bad_default;
    }
    return mistake_in_names(options, count, &conductor_option::key);
}

constexpr Mistake mistake_in(const conductor_metric* metrics, std::size_t count) {
    return mistake_in_names(metrics, count, &conductor_metric::name);
}

constexpr Mistake mistake_in(const char* const* reasons, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
        if (reasons[i] == nullptr) continue;
        if (i > 0 && reasons[i - 1] == nullptr) return Mistake::gap;
        if (!is_slug(reasons[i])) return Mistake::bad_slug;
    }
    return Mistake::none;
}

/// A table may be `static const` instead of `constexpr`. Then the compiler cannot read it, and the host checks
/// it.
template <class Table, Mistake Found = mistake_in(std::data(Table::get()), std::size(Table::get()))>
constexpr Mistake mistake_if_constant(int) {
    return Found;
}
template <class Table>
constexpr Mistake mistake_if_constant(long) {
    return Mistake::none;
}

// `TRAIT<T>::exists` is true if `T::NAME` is a public static array of ROW. Then get() returns it.
#define CONDUCTOR_TABLE_(TRAIT, NAME, ROW)                                                                    \
    template <class T, class = void>                                                                          \
    struct TRAIT {                                                                                            \
        static constexpr bool exists = false;                                                                 \
    };                                                                                                        \
    template <class T>                                                                                        \
    struct TRAIT<                                                                                             \
        T, std::enable_if_t<std::is_convertible_v<decltype(std::data(*&T::NAME)), std::add_const_t<ROW>*>>> { \
        static constexpr bool exists = true;                                                                  \
        static constexpr const auto& get() { return T::NAME; }                                                \
    };
CONDUCTOR_TABLE_(options_of, options, conductor_option)
CONDUCTOR_TABLE_(metrics_of, metrics, conductor_metric)
CONDUCTOR_TABLE_(reasons_of, reasons, const char*)
// The host would never see a table under one of these names.
CONDUCTOR_TABLE_(option_of, option, conductor_option)
CONDUCTOR_TABLE_(metric_of, metric, conductor_metric)
CONDUCTOR_TABLE_(reason_of, reason, const char*)
#undef CONDUCTOR_TABLE_

template <class T>
constexpr void check_options() {
    static_assert(options_of<T>::exists,
                  "`options` must be a public static constexpr array of conductor_option");
    if constexpr (options_of<T>::exists) {
        constexpr auto found = mistake_if_constant<options_of<T>>(0);
        static_assert(!option_of<T>::exists || std::size(T::options) > 0, "`option` must be named `options`");
        static_assert(std::size(T::options) <= most_declared, "a plugin has at most 256 options");
        static_assert(found != Mistake::unnamed, "an option has no key; is the array longer than its list?");
        static_assert(found != Mistake::twice, "two options have the same key");
        static_assert(found != Mistake::no_choices, "an option of type choice has no choices");
        static_assert(found != Mistake::bad_default,
                      "the default of an option does not fit its type: it needs true or false, a whole number, "
                      "a duration with a unit, or one of the choices");
    }
}

template <class T>
constexpr void check_metrics() {
    static_assert(metrics_of<T>::exists,
                  "`metrics` must be a public static constexpr array of conductor_metric");
    if constexpr (metrics_of<T>::exists) {
        constexpr auto found = mistake_if_constant<metrics_of<T>>(0);
        static_assert(!metric_of<T>::exists || std::size(T::metrics) > 0, "`metric` must be named `metrics`");
        static_assert(std::size(T::metrics) <= most_declared, "a plugin has at most 256 metrics");
        static_assert(found != Mistake::unnamed, "a metric has no name; is the array longer than its list?");
        static_assert(found != Mistake::twice, "two metrics have the same name");
    }
}

template <class T>
constexpr void check_reasons() {
    static_assert(reasons_of<T>::exists, "`reasons` must be a public static constexpr array of const char*");
    if constexpr (reasons_of<T>::exists) {
        constexpr auto found = mistake_if_constant<reasons_of<T>>(0);
        static_assert(!reason_of<T>::exists || std::size(T::reasons) > 0, "`reason` must be named `reasons`");
        static_assert(found != Mistake::gap, "`reasons` has a nullptr before its last reason");
        static_assert(found != Mistake::bad_slug, "a reason must have 1 to 64 of the characters a-z 0-9 . _ -");
    }
}

template <class T>
constexpr void check_declarations() {
    static_assert(!std::is_abstract_v<T>,
                  "the plugin does not override each pure virtual function of its kind");
    static_assert(is_line(or_empty(T::about.id), " /"),
                  "the id must look like org.example.name: not empty, and without spaces or slashes");
    static_assert(is_line(or_empty(T::about.version)), "the version must be one line that is not empty");
    check_options<T>();
    check_metrics<T>();
    check_reasons<T>();
}

template <class T, class... All>
inline constexpr bool has_own_id = (int{or_empty(T::about.id) == or_empty(All::about.id)} + ...) == 1;

/// Does not compile if one of the exported classes has a mistake.
template <class... Ts>
constexpr void check_library() {
    (check_declarations<Ts>(), ...);
    static_assert((has_own_id<Ts, Ts...> && ...), "two plugins of the library have the same id");
}

}  // namespace detail
}  // namespace sdk_0_3
}  // namespace conductor
