// A configured program that a plugin runs: its options, its environment, and the rules for trusting it.
#pragma once

#include <conductor/cpp/host.hpp>

#include <string>
#include <vector>

class Program {
public:
    static constexpr std::array options{
        conductor::live(conductor::required(conductor::list_of(conductor::option_string(
            "command", nullptr, "absolute path of the program, then its arguments; no shell")))),
        conductor::live(conductor::list_of(conductor::option_string(
            "environment", nullptr, "NAME=value besides PATH and CONDUCTOR_INSTANCE; nothing is inherited")))};

    struct Exit {
        int code;
        std::string output;
    };

    explicit Program(conductor::Host host);

    /// Appends `more` to the arguments. Throws if the program is not trusted, or does not exit in time.
    [[nodiscard]] Exit run(const conductor_call& call, const std::vector<std::string>& more = {}) const;
    [[nodiscard]] const std::string& path() const { return command_.front(); }

private:
    conductor::Host host_;
    std::vector<std::string> command_;
    std::vector<std::string> environment_;
};
