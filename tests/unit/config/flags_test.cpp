#include "core/config/flags.hpp"

#include <catch2/catch.hpp>

#include "core/config/environment.hpp"

using namespace conductor::config;
using namespace std::chrono_literals;

namespace {

Flags parsed(std::vector<std::string> arguments) {
    return parse_flags(arguments);
}

std::string problem_of(std::vector<std::string> arguments) {
    return parsed(std::move(arguments)).problem.value_or("none");
}

Value value(const Flags& flags, std::string_view name) {
    for (const auto& given : flags.given)
        if (given.option->name == name) return given.value;
    FAIL(name << " was not given");
    return {};
}

}  // namespace

TEST_CASE("a flag has one or two dashes, and its value follows an equals sign or a space", "[config][flags]") {
    for (const auto& arguments : std::vector<std::vector<std::string>>{{"-raft.server.id=a"},
                                                                       {"--raft.server.id=a"},
                                                                       {"-raft.server.id", "a"},
                                                                       {"--raft.server.id", "a"}}) {
        const auto flags = parsed(arguments);
        CHECK_FALSE(flags.problem);
        CHECK(value(flags, "raft.server.id") == Value{std::string{"a"}});
    }
    CHECK(value(parsed({"--raft.server.id", "--odd"}), "raft.server.id") == Value{std::string{"--odd"}});
    CHECK(value(parsed({"--raft.server.id="}), "raft.server.id") == Value{std::string{}});
    CHECK(value(parsed({"--raft.server.id=a=b"}), "raft.server.id") == Value{std::string{"a=b"}});
}

TEST_CASE("a boolean takes a value only after an equals sign", "[config][flags]") {
    CHECK(value(parsed({"--paused"}), "paused") == Value{true});
    CHECK(value(parsed({"--paused=F"}), "paused") == Value{false});
    // The next argument is not its value; it ends the flags.
    const auto flags = parsed({"--paused", "false", "--no.such"});
    CHECK(value(flags, "paused") == Value{true});
    CHECK_FALSE(flags.problem);
    CHECK(problem_of({"--paused=maybe"}) == "invalid boolean value \"maybe\" for -paused: parse error");
}

TEST_CASE("a repeated flag keeps its last value, and a repeated list is joined", "[config][flags]") {
    CHECK(value(parsed({"--rpc.port=1", "--rpc.port=2"}), "rpc.port") == Value{std::int64_t{2}});
    CHECK(value(parsed({"--peers.rpc=a=http://a", "--peers.rpc=b=http://b,c=http://c"}), "peers.rpc") ==
          Value{std::vector<std::string>{"a=http://a", "b=http://b", "c=http://c"}});
}

TEST_CASE("flags end at two dashes and at the first other argument", "[config][flags]") {
    CHECK_FALSE(parsed({"--", "--no.such"}).problem);
    CHECK_FALSE(parsed({"extra", "--no.such"}).problem);
    CHECK_FALSE(parsed({"-", "--no.such"}).problem);
}

TEST_CASE("a bad flag is refused with op-conductor's text", "[config][flags]") {
    CHECK(problem_of({"--no.such.flag"}) == "flag provided but not defined: -no.such.flag");
    CHECK(problem_of({"-no=1"}) == "flag provided but not defined: -no");
    CHECK(problem_of({"--rpc.port"}) == "flag needs an argument: -rpc.port");
    CHECK(problem_of({"---x"}) == "bad flag syntax: ---x");
    CHECK(problem_of({"--=x"}) == "bad flag syntax: --=x");
    CHECK(problem_of({"--rpc.port=abc"}) == "invalid value \"abc\" for flag -rpc.port: parse error");
    CHECK(problem_of({"--rpc.port=99999999999999999999"}) ==
          "invalid value \"99999999999999999999\" for flag -rpc.port: value out of range");
    CHECK(problem_of({"--log.level=loud"}) ==
          "invalid value \"loud\" for flag -log.level: unknown level: loud");
    CHECK(problem_of({"--raft.snapshot-interval", "5"}) ==
          "invalid value \"5\" for flag -raft.snapshot-interval: parse error");
}

TEST_CASE("help and version have short names, and help is a command too", "[config][flags]") {
    for (const auto* argument : {"-h", "--h", "-help", "--help", "help", "h"}) CHECK(parsed({argument}).help);
    for (const auto* argument : {"-v", "--version"}) CHECK(parsed({argument}).version);
    CHECK_FALSE(parsed({"version"}).version);
}

TEST_CASE("security options of forks that are not implemented are rejected", "[config][flags]") {
    CHECK(problem_of({"--rpc.auth-token=x"}).starts_with("flag provided but not defined"));
    CHECK(problem_of({"--rpc.admin-addr=x"}).starts_with("flag provided but not defined"));
}

TEST_CASE("an empty variable counts as unset, except for text and boolean options", "[config][environment]") {
    const auto read = read_environment({{"OP_CONDUCTOR_RAFT_SERVER_ID", ""},
                                        {"OP_CONDUCTOR_RPC_ENABLE_PROXY", ""},
                                        {"OP_CONDUCTOR_CONSENSUS_PORT", ""},
                                        {"OP_CONDUCTOR_HEALTHCHECK_INTERVAL", ""},
                                        {"OP_CONDUCTOR_RAFT_LEASE_TIMEOUT", ""},
                                        {"OP_CONDUCTOR_LOG_LEVEL", ""}});
    REQUIRE(read.set.size() == 2);
    CHECK(read.set[0].value == Value{std::string{}});
    CHECK(read.set[1].value == Value{false});
    CHECK(read.problems.empty());
    CHECK(read.unknown.empty());
}

TEST_CASE("every bad variable is reported, with its flag", "[config][environment]") {
    const auto read =
        read_environment({{"OP_CONDUCTOR_PAUSED", "maybe"}, {"OP_CONDUCTOR_CONSENSUS_PORT", "x"}});
    REQUIRE(read.problems.size() == 2);
    CHECK(
        read.problems[0] ==
        "could not parse \"x\" as int value from environment variable \"OP_CONDUCTOR_CONSENSUS_PORT\" for flag "
        "consensus.port: strconv.ParseInt: parsing \"x\": invalid syntax");
}

TEST_CASE("unknown variables with the prefix OP_CONDUCTOR are named without their value",
          "[config][environment]") {
    const auto read =
        read_environment({{"OP_CONDUCTOR_FOO", "secret"}, {"OP_CONDUCTORS", "x"}, {"PATH", "/bin"}});
    CHECK(read.unknown == std::vector<std::string>{"OP_CONDUCTORS", "OP_CONDUCTOR_FOO"});
}

TEST_CASE("options of the plugins have no variable", "[config][environment]") {
    CHECK(read_environment({{"OP_CONDUCTOR_PLUGINS_TRUST", "user"}}).unknown.size() == 1);
}
