// Blocking calls to a network profile plugin.
#pragma once

#include "core/plugin/kinds/network_profile.hpp"
#include "tests/unit/plugin/host_fixture.hpp"

namespace conductor::plugin::test {

class ProfileFixture {
public:
    ProfileFixture(const std::string& library, const std::string& id, std::vector<TomlEntry> options = {})
        : instance_{world_.make(library, id, std::move(options))} {
        REQUIRE(world_.open(*instance_));
    }
    ~ProfileFixture() { world_.close(*instance_); }
    ProfileFixture(const ProfileFixture&) = delete;
    ProfileFixture& operator=(const ProfileFixture&) = delete;

    std::vector<std::string> list() {
        const auto names =
            *wait<std::vector<std::string>>([&](auto done) { NetworkProfile{*instance_}.list(5s, done); });
        if (!names) FAIL(names.error().text);
        return *names;
    }
    Result<std::optional<std::string>, CallError> try_resolve(const std::string& name) {
        return *wait<std::optional<std::string>>(
            [&](auto done) { NetworkProfile{*instance_}.resolve(name, 5s, done); });
    }
    std::optional<std::string> resolve(const std::string& name) {
        const auto answer = try_resolve(name);
        if (!answer) FAIL(answer.error().text);
        return *answer;
    }

private:
    template <class T>
    std::optional<Result<T, CallError>> wait(const std::function<void(NetworkProfile::Done<T>)>& ask) {
        std::optional<Result<T, CallError>> got;
        ask([&](Result<T, CallError> result) { got = std::move(result); });
        REQUIRE(world_.core.run_until([&] { return got.has_value(); }));
        return got;
    }

    PluginHostFixture world_;
    std::unique_ptr<Instance> instance_;
};

}  // namespace conductor::plugin::test
