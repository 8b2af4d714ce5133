// simnode simulates op-node and its execution client for integration tests. One thread. It prints its addresses
// when it listens, and exits within 1 s of SIGTERM or SIGINT. Exit codes: 0 stopped, 1 cannot listen, 2 wrong
// flag.
#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstdio>
#include <system_error>

#include "core/lib/runtime/logging.hpp"
#include "tests/simnode/flashblock_stream.hpp"
#include "tests/simnode/methods.hpp"

namespace {

using namespace conductor;
using namespace conductor::simnode;
namespace asio = boost::asio;

struct Flags {
    std::uint16_t cl_port{0}, el_port{0}, control_port{0};
    std::string address{"127.0.0.1"};
    std::string name{"simnode"};
    std::string journal;
    std::optional<Endpoint> conductor;
    std::vector<Endpoint> peers;
    bool binary_commit{false};
    Duration conductor_timeout{ConductorClient::default_budget};
    Duration keepalive{Gossip::default_keepalive};
    ForkTimes fork_times;
    NodeSettings node;
    FlashblockSettings flashblocks;
};

constexpr const char* usage =
    "simnode [--cl-port N] [--el-port N] [--control-port N] [--conductor URL] [--peer URL]…\n"
    "        [--block-time-ms N] [--genesis-seed N] [--genesis-time UNIX_S] [--payload-bytes N]\n"
    "        [--safe-distance BLOCKS] [--binary-commit true|false] [--like op-node|kona|kona-next|base]\n"
    "        [--address IP] [--journal FILE] [--name WORD] [--salt N] [--conductor-timeout-ms N]\n"
    "        [--fork NAME=UNIX_S]… [--keepalive-ms N]\n"
    "        [--flashblocks-port N] [--flashblock-ms N] [--flashblock-bytes N]\n";

[[noreturn]] void refuse(const std::string& why) {
    std::fprintf(stderr, "simnode: %s\n%s", why.c_str(), usage);
    std::exit(2);
}

std::uint64_t number(const std::string& flag, const std::string& text, std::uint64_t least,
                     std::uint64_t most) {
    std::uint64_t value = 0;
    const auto* const end = text.data() + text.size();
    const auto [used, error] = std::from_chars(text.data(), end, value);
    if (error != std::errc{} || used != end || value < least || value > most)
        refuse(flag + ": not a number from " + std::to_string(least) + " to " + std::to_string(most) + ": " +
               text);
    return value;
}

Endpoint endpoint(const std::string& flag, const std::string& url) {
    const auto parsed = parse_endpoint(url);
    if (!parsed) refuse(flag + ": " + parsed.error().text);
    return *parsed;
}

Flavour flavour(const std::string& flag, const std::string& text) {
    const auto named = flavour_named(text);
    if (!named) refuse(flag + ": none of op-node, kona, kona-next and base: " + text);
    return *named;
}

void take_fork(ForkTimes& times, const std::string& flag, const std::string& text) {
    const auto equals = text.find('=');
    const auto name = text.substr(0, equals);
    if (equals == std::string::npos || !ForkTimes::is_name(name)) refuse(flag + ": not NAME=UNIX_S: " + text);
    times.set(name, number(flag, text.substr(equals + 1), 0, UINT64_MAX));
}

void take(Flags& flags, const std::string& flag, const std::string& value) {
    const auto port = [&] { return static_cast<std::uint16_t>(number(flag, value, 0, 65'535)); };
    if (flag == "--cl-port") {
        flags.cl_port = port();
    } else if (flag == "--el-port") {
        flags.el_port = port();
    } else if (flag == "--control-port") {
        flags.control_port = port();
    } else if (flag == "--flashblocks-port") {
        flags.flashblocks.port = port();
    } else if (flag == "--flashblock-ms") {
        flags.flashblocks.interval = std::chrono::milliseconds{number(flag, value, 1, 3'600'000)};
    } else if (flag == "--flashblock-bytes") {
        flags.flashblocks.padding = number(flag, value, 0, std::size_t{128} << 20U);
    } else if (flag == "--conductor") {
        flags.conductor = endpoint(flag, value);
    } else if (flag == "--peer") {
        flags.peers.push_back(endpoint(flag, value));
    } else if (flag == "--block-time-ms") {
        flags.node.block_time = std::chrono::milliseconds{number(flag, value, 1, 3'600'000)};
    } else if (flag == "--genesis-seed") {
        flags.node.seed = number(flag, value, 0, UINT64_MAX);
    } else if (flag == "--genesis-time") {
        flags.node.genesis_time_s = number(flag, value, 0, UINT32_MAX);
    } else if (flag == "--payload-bytes") {
        flags.node.padding = number(flag, value, 0, std::size_t{32} << 20U);
    } else if (flag == "--conductor-timeout-ms") {
        flags.conductor_timeout = std::chrono::milliseconds{number(flag, value, 1, 3'600'000)};
    } else if (flag == "--binary-commit") {
        if (value != "true" && value != "false") refuse(flag + ": neither true nor false: " + value);
        flags.binary_commit = value == "true";
    } else if (flag == "--like") {
        flags.node.flavour = flavour(flag, value);
    } else if (flag == "--fork") {
        take_fork(flags.fork_times, flag, value);
    } else if (flag == "--keepalive-ms") {
        flags.keepalive = std::chrono::milliseconds{number(flag, value, 2000, 3'600'000)};
    } else if (flag == "--address") {
        flags.address = value;
    } else if (flag == "--journal") {
        flags.journal = value;
    } else if (flag == "--name") {
        flags.name = value;
    } else if (flag == "--salt") {
        flags.node.salt = static_cast<std::uint32_t>(number(flag, value, 0, UINT32_MAX));
    } else if (flag == "--safe-distance") {
        flags.node.safe_distance = number(flag, value, 0, UINT32_MAX);
    } else {
        refuse("unknown flag " + flag);
    }
}

// `--flag value` or `--flag=value`.
Flags read_flags(int argc, char** argv) {
    Flags flags;
    for (int i = 1; i < argc; ++i) {
        const std::string argument{argv[i]};
        const auto equals = argument.find('=');
        if (equals != std::string::npos) {
            take(flags, argument.substr(0, equals), argument.substr(equals + 1));
        } else if (i + 1 < argc) {
            take(flags, argument, argv[++i]);
        } else {
            refuse(argument + " lacks its value");
        }
    }
    return flags;
}

// It stays the same when the process starts again on its ports.
std::string peer_id_of(const Flags& flags, const RpcPort& control) {
    if (flags.node.salt != 0) return "16Uiu2SimSelf" + std::to_string(flags.node.salt);
    return "16Uiu2SimAt" + std::to_string(std::hash<std::string>{}(control.url()));
}

asio::awaitable<void> close_all(TaskGroup& tasks, std::vector<RpcPort*> surfaces,
                                std::optional<FlashblockStream>& stream) {
    co_await tasks.stop();
    if (stream) co_await stream->stop();
    for (auto* const rpc_port : surfaces) co_await rpc_port->close();
}

}  // namespace

int main(int argc, char** argv) {
    const auto flags = read_flags(argc, argv);
    std::signal(SIGPIPE, SIG_IGN);
    asio::io_context context{1};
    const auto executor = context.get_executor();

    TaskGroup tasks;
    Node node{executor, flags.node};
    if (!flags.journal.empty() && !node.journal.open(flags.journal, flags.name))
        refuse("--journal: " + flags.journal + ": " + std::generic_category().message(errno));
    RpcPortTraits as_op_geth;
    as_op_geth.address = flags.address;
    auto as_op_node = as_op_geth;
    as_op_node.cors = true;
    as_op_node.healthz = true;
    auto control_traits = as_op_geth;
    control_traits.body_limit = std::size_t{96} << 20U;
    RpcPort consensus{context, flags.cl_port, as_op_node};
    RpcPort execution{context, flags.el_port, as_op_geth};
    RpcPort control{context, flags.control_port, control_traits};
    ControlTargets targets{node, consensus, execution};
    add_consensus_methods(consensus, node);
    add_execution_methods(execution, node);
    add_control_methods(control, targets);

    node.conductor.set_endpoint(flags.conductor);
    node.conductor.set_binary_commit(flags.binary_commit);
    node.conductor.set_budget(flags.conductor_timeout);
    node.fork_times = flags.fork_times;
    node.gossip.keepalive = flags.keepalive;
    node.run(tasks);
    node.gossip.set_peers(flags.peers);
    bool listens = true;
    for (auto* const rpc_port : {&consensus, &execution, &control}) {
        const auto opened = rpc_port->open();
        if (opened) continue;
        std::fprintf(stderr, "simnode: %s\n", opened.error().text.c_str());
        listens = false;
    }
    node.peer_id = peer_id_of(flags, control);
    std::optional<FlashblockStream> stream;
    std::string stream_url;
    if (flags.flashblocks.port) {
        logging::global().set_level(logging::Level::error);
        const auto port = stream.emplace(executor, node, flags.flashblocks).listen();
        if (port) {
            stream_url = " flashblocks=ws://127.0.0.1:" + std::to_string(*port);
            tasks.spawn(executor, stream->run());
        } else {
            std::fprintf(stderr, "simnode: --flashblocks-port: %s\n", port.error().message().c_str());
            listens = false;
        }
    }

    const auto end = [&] {
        ::alarm(1);  // kills the process if the shutdown hangs
        asio::co_spawn(executor, close_all(tasks, {&consensus, &execution, &control}, stream), asio::detached);
    };
    asio::signal_set signals{executor, SIGTERM, SIGINT};
    signals.async_wait([&](const boost::system::error_code& error, int) {
        if (!error) end();
    });
    if (listens) {
        std::printf("simnode cl=%s el=%s control=%s%s\n", consensus.url().c_str(), execution.url().c_str(),
                    control.url().c_str(), stream_url.c_str());
        std::fflush(stdout);
    } else {
        signals.cancel();
        end();
    }
    context.run();
    return listens ? 0 : 1;
}
