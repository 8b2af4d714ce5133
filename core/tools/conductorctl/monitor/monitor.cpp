// `conductorctl monitor`: runs the pollers and the HTTP ports on one thread until SIGINT or SIGTERM.
#include <boost/asio/io_context.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <csignal>

#include "core/lib/http/server.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/lib/runtime/task_group.hpp"
#include "core/tools/conductorctl/cluster/credentials.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/monitor/scrape.hpp"

namespace conductor::conductorctl::monitor {

namespace {

/// Serves /healthz. With `nodes`, every other path is the scrape, as in op-conductor-mon.
class ExporterRoutes final : public http::HttpHandler {
public:
    explicit ExporterRoutes(const std::list<NodePoller>* nodes) : nodes_{nodes} {}

    http::Admission admit(const http::RequestHead& /*head*/) override { return {}; }

    boost::asio::awaitable<http::HttpResponse> answer(http::HttpRequest& request) override {
        const bool healthz = request.head.path == "/healthz";
        if (!healthz && nodes_ == nullptr) co_return http::text_response(404, "404 page not found");
        http::HttpResponse response;
        response.fields.emplace_back("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
        response.body = healthz ? "OK" : scrape(*nodes_);
        co_return response;
    }

private:
    const std::list<NodePoller>* nodes_;
};

class Exporter {
public:
    explicit Exporter(Config config) : config_{std::move(config)} {}

    void run() {
        if (config_.metrics) open("metrics", *config_.metrics, metrics_routes_);
        if (config_.healthz && config_.healthz != config_.metrics)
            open("healthz", *config_.healthz, healthz_routes_);
        for (auto& server : servers_) server.admit();
        for (const auto& node : config_.nodes)
            polling_.spawn(io_.get_executor(), nodes_.emplace_back(config_, node.first).run());
        TaskGroup main_task;
        main_task.spawn(io_.get_executor(), stop_on_signal());
        while (main_task.size() > 0) io_.run_one();
    }

private:
    void open(const std::string& name, const ListenAddress& address, ExporterRoutes& routes) {
        http::HttpServerOptions options;
        options.name = name;
        options.address = address.host;
        options.port = address.port;
        options.max_connections = 64;
        const auto port =
            servers_.emplace_back([this] { return io_.get_executor(); }, routes, observer_, options).bind();
        if (!port) throw CommandError{port.error().text, "Correct " + name + ".host or " + name + ".port."};
        logging::info("listening", {{"server", name}, {"host", address.host}, {"port", *port}});
    }

    boost::asio::awaitable<void> stop_on_signal() {
        co_await signals_.async_wait(boost::asio::use_awaitable);
        co_await polling_.stop();
        for (auto& server : servers_) co_await server.stop();
    }

    const Config config_;
    boost::asio::io_context io_{1};
    boost::asio::signal_set signals_{io_, SIGINT, SIGTERM};
    std::list<NodePoller> nodes_;
    ExporterRoutes metrics_routes_{&nodes_};
    ExporterRoutes healthz_routes_{nullptr};
    http::ServerObserver observer_;
    std::list<http::HttpServer> servers_;
    TaskGroup polling_;
};

}  // namespace

}  // namespace conductor::conductorctl::monitor

namespace conductor::conductorctl {

int run_monitor(const Context& context) {
    auto config = monitor::read_config(context.value("FILE"), context.value("--cert"));
    const Credentials credentials{context, {.certificates = context.value("--cert")}};
    for (auto& [name, node] : config.nodes) node = credentials.for_named(std::move(node));
    logging::configure({.level = config.log_level,
                        .format = context.json() ? logging::Format::json : logging::Format::text,
                        .color = context.color});
    if (!config.unknown_level.empty())
        logging::warn("log_level is none of trace, debug, info, warn, error and crit, using info",
                      {{"key", config.unknown_level}});
    for (const auto& key : config.unknown_keys) logging::warn("ignoring an unknown key", {{"key", key}});
    for (const auto& key : config.placeholders) logging::warn("a placeholder was not replaced", {{"key", key}});
    if (!config.metrics) logging::warn("metrics.enabled is not true, so no metrics are served");
    monitor::Exporter{std::move(config)}.run();
    return exit_ok;
}

}  // namespace conductor::conductorctl
