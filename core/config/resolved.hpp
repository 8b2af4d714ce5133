// The effective value of every option, read by name, and where it was set. A flag takes precedence over a
// variable, then come the TOML files, the network profile and the default. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/go_values.hpp"
#include "core/config/options.hpp"
#include "core/lib/base/clock.hpp"

namespace conductor::config {

enum class Source : std::uint8_t { default_value, profile, file, variable, flag };
[[nodiscard]] std::string_view source_name(Source source) noexcept;

/// One occurrence of an option: a flag, a variable or a key.
struct Assignment {
    const Option* option{nullptr};
    Value value;
    Source source{Source::default_value};
    std::string
        origin;  ///< as the user wrote it: `--rpc.port`, `OP_CONDUCTOR_RPC_PORT`, `a.toml:3:8: rpc.port`
    std::string derived_from{};  ///< `the block time 2s of rollup.config`, for a derived value
};

class Resolved {
public:
    /// Starts with the defaults; with op-conductor's if `compat_go`.
    explicit Resolved(bool compat_go);
    Resolved() : Resolved{false} {}

    /// Ignored if a source of higher precedence has set the option. An alias sets the option that it stands
    /// for.
    void set(const Assignment& assignment);
    /// Sets the option as the flag `--name=written` would. Name and value must be valid.
    void set(std::string_view name, std::string_view written);

    [[nodiscard]] const Value& value(std::string_view name) const { return item(name).value; }
    [[nodiscard]] Source source(std::string_view name) const { return item(name).source; }
    [[nodiscard]] const std::string& origin(std::string_view name) const { return item(name).origin; }
    [[nodiscard]] const std::string& derived_from(std::string_view name) const {
        return item(name).derived_from;
    }
    /// The network profile's value, if the option has got another one from a file, a variable or a flag; else
    /// null.
    [[nodiscard]] const Value* overridden_profile(std::string_view name) const;
    /// The values of the network profile, whether they are in effect or not.
    [[nodiscard]] const std::map<std::string_view, Value>& profile() const { return profile_; }
    /// False if the option only has its default.
    [[nodiscard]] bool given(std::string_view name) const { return source(name) != Source::default_value; }
    [[nodiscard]] bool is_auto(std::string_view name) const {
        return std::holds_alternative<Auto>(value(name));
    }

    [[nodiscard]] const std::string& text(std::string_view name) const {
        return std::get<std::string>(value(name));
    }
    [[nodiscard]] bool flag(std::string_view name) const { return std::get<bool>(value(name)); }
    [[nodiscard]] std::int64_t integer(std::string_view name) const {
        return std::get<std::int64_t>(value(name));
    }
    [[nodiscard]] std::uint64_t count(std::string_view name) const {
        return std::get<std::uint64_t>(value(name));
    }
    [[nodiscard]] Duration duration(std::string_view name) const {
        return std::get<std::chrono::nanoseconds>(value(name));
    }
    [[nodiscard]] const std::vector<std::string>& list(std::string_view name) const {
        return std::get<std::vector<std::string>>(value(name));
    }

private:
    /// Ends the process if `name` is not an option.
    [[nodiscard]] const Assignment& item(std::string_view name) const;

    std::map<std::string_view, Assignment> items_;
    std::map<std::string_view, Value> profile_;
};

}  // namespace conductor::config
