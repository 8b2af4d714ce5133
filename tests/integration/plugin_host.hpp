// A daemon with one additional health check from the test libraries. Its configuration file can be rewritten
// while it runs. Blocking; one thread.
#pragma once

#include <unistd.h>

#include <catch2/catch.hpp>
#include <filesystem>
#include <fstream>

#include "tests/integration/sequencing.hpp"
#include "tests/support/trusted_copy.hpp"

namespace conductor::test {

/// The directory of the test libraries.
inline const std::filesystem::path& test_plugins() {
    return trusted_copy(CONDUCTOR_TEST_PLUGINS);
}

class PluginHost {
public:
    /// `options` as TOML, without braces.
    PluginHost(const std::string& name, const std::string& id, const std::string& options = {},
               const std::filesystem::path& directory = test_plugins(), Variables more = {})
        : config_{std::filesystem::temp_directory_path() /
                  ("conductord-" + std::to_string(::getpid()) + "-" + name + ".toml")},
          id_{id},
          directory_{directory},
          host_{name, with_config(std::move(more))} {
        write(options);
    }
    ~PluginHost() {
        std::error_code ignored;
        std::filesystem::remove(config_, ignored);
    }
    PluginHost(const PluginHost&) = delete;
    PluginHost& operator=(const PluginHost&) = delete;

    SequencingHost& operator*() { return host_; }
    SequencingHost* operator->() { return &host_; }

    /// Rewrites the file. `keys` are further keys of the check, and `more` is appended. The options are in line
    /// 7, or after the lines of `keys`.
    void write(const std::string& options, const std::string& keys = {}, const std::string& more = {}) {
        std::ofstream{config_} << "[plugins]\ntrust = \"user\"\ndirectories = [\"" << directory_.string()
                               << "\"]\n[[health]]\nname = \"extra\"\nplugin = \"" << id_ << "\"\n"
                               << keys << (options.empty() ? "" : "options = { " + options + " }\n") << more;
    }

    /// Starts the daemon, waits for its exit, and returns its output.
    std::string refusal(int code) {
        host_.daemon().start();
        CHECK(host_.daemon().process().wait(std::chrono::seconds{15}) == code);
        return host_.daemon().process().output();
    }

private:
    [[nodiscard]] Variables with_config(Variables more) const {
        more["OP_CONDUCTOR_CONFIG"] = config_.string();
        more["CONDUCTOR_TEST_CRASH"] = "1";
        return more;
    }

    std::filesystem::path config_;
    std::string id_;
    std::filesystem::path directory_;
    SequencingHost host_;
};

}  // namespace conductor::test
