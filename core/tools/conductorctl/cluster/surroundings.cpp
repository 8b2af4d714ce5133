#include "core/tools/conductorctl/cluster/surroundings.hpp"

#include <unistd.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <cerrno>
#include <filesystem>
#include <thread>

#include "core/config/load.hpp"
#include "core/config/packaged_chain.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/tools/conductorctl/host/service.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl {
namespace {

boost::asio::awaitable<std::string> dial_error(std::string address, Duration limit) {
    const auto socket = co_await transport::dial(std::move(address), limit);
    if (!socket && socket.error() == boost::system::errc::connection_refused) co_return dial_refused;
    co_return socket ? std::string{} : text::lower(socket.error().message());
}

/// Runs `make_task(input)` for all inputs at once, and returns the results in the same order.
template <class Output, class Input, class MakeTask>
std::vector<Output> run_all(boost::asio::io_context& io, const std::vector<Input>& inputs, MakeTask make_task) {
    std::vector<Output> out(inputs.size());
    auto pending = inputs.size();
    for (std::size_t i = 0; i < inputs.size(); ++i) {
        boost::asio::co_spawn(io, make_task(inputs[i]),
                              [&, i](const std::exception_ptr& failure, Output result) {
                                  if (failure) std::rethrow_exception(failure);
                                  out[i] = std::move(result);
                                  --pending;
                              });
    }
    // The context may have further work, such as an abandoned name lookup, so run() might not return.
    io.restart();
    while (pending > 0 && io.run_one() > 0) {
    }
    return out;
}

class RealSurroundings final : public Surroundings {
public:
    [[nodiscard]] Instant now() const override { return conductor::now(); }

    [[nodiscard]] std::int64_t unix_ms() const override {
        return wall_clock().time_since_epoch() / std::chrono::milliseconds{1};
    }

    void sleep(Duration time) override { std::this_thread::sleep_for(time); }

    cluster_view::Survey survey(const cluster_view::SurveyPlan& plan) override {
        const auto ask = [this](const auto& only) { return cluster_view::survey(client_, only); };
        return run_all<cluster_view::Survey>(io_, std::vector{plan}, ask).front();
    }

    std::vector<Response> call_all(const std::vector<http::RpcCall>& calls) override {
        http::JsonRpcClient rpc{client_};
        return run_all<Response>(io_, calls, [&rpc](const auto& request) { return rpc.call(request); });
    }

    std::vector<std::string> dial_all(const std::vector<std::string>& addresses, Duration limit) override {
        return run_all<std::string>(io_, addresses,
                                    [limit](const auto& address) { return dial_error(address, limit); });
    }

    [[nodiscard]] config::LocalDaemon local_daemon(const Context& context) const override {
        auto environment = config::process_environment();
        // The shell's variables may be those of another chain.
        if (context.is_typed("--env-file"))
            std::erase_if(environment,
                          [](const auto& variable) { return variable.first.starts_with("OP_CONDUCTOR_"); });
        if (context.has("--config")) environment["OP_CONDUCTOR_CONFIG"] = context.value("--config");
        if (const auto problem = named_file_problem(context); !problem.empty())
            throw CommandError{problem, {}, exit_usage};
        // A drop-in or a script may set what the file lacks.
        const auto chain = context.packaged_chain();
        const bool asks_systemd = ::geteuid() == 0 && context.value("--env-file") == chain.env_file() &&
                                  std::filesystem::exists(chain.configuration());
        const auto unit = asks_systemd ? unit_state(chain) : std::nullopt;
        auto local =
            config::find_local_daemon(std::move(environment), config::disk_files(), context.value("--env-file"),
                                      variables_of(unit.value_or(UnitState{})));
        // The packaged files are closed to ordinary users. An error names them if no conductor responds.
        for (const auto& problem : local.problems)
            if (!cluster_view::read_error(problem).file_closed) context.warn(problem);
        return local;
    }

private:
    boost::asio::io_context io_;
    http::Client client_;
};

}  // namespace

std::string named_file_problem(const Context& context) {
    for (const std::string option : {"--config", "--env-file"}) {
        const auto path = context.value(option);
        if (path.empty() || path == config::packaged_env_file) continue;
        // Not read here, because a pipe can be read only once.
        if (::access(path.c_str(), R_OK) != 0) {
            const int error = errno;
            // With a misspelt name, the command would act on whichever chain has the default port.
            if (error == ENOENT && path == config::PackagedChain{context.value("--network")}.env_file())
                throw CommandError{
                    "--network needs a cluster file, or the chain's " + masked_urls(path), {}, exit_usage};
            return text::concat(option, " ", masked_urls(path), ": ",
                                text::lower(std::generic_category().message(error)));
        }
        if (std::error_code ignored; std::filesystem::is_directory(path, ignored))
            return text::concat(option, " ", path, ": is a directory");
    }
    return {};
}

std::unique_ptr<Surroundings> real_surroundings() {
    return std::make_unique<RealSurroundings>();
}

}  // namespace conductor::conductorctl
