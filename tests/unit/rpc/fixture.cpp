#include "tests/unit/rpc/fixture.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <stdexcept>

namespace conductor::rpc::test {

using namespace std::chrono_literals;

void FakeCommitter::commit(payload::Envelope envelope, std::string /*caller*/, control::CommitDone done) {
    std::optional<control::CommitError> error;
    {
        const std::lock_guard lock{mutex_};
        received_.push_back(std::move(envelope));
        if (holding_back_) {
            held_.push_back(std::move(done));
            return;
        }
        error = error_;
    }
    if (error) {
        done(*error);
    } else {
        done(Result<void, control::CommitError>{});
    }
}

void FakeCommitter::fail_with(std::optional<control::CommitError> error) {
    const std::lock_guard lock{mutex_};
    error_ = std::move(error);
}

void FakeCommitter::complete_held() {
    std::vector<control::CommitDone> held;
    {
        const std::lock_guard lock{mutex_};
        held.swap(held_);
    }
    for (const auto& done : held) done(Result<void, control::CommitError>{});
}

std::vector<payload::Envelope> FakeCommitter::received() const {
    const std::lock_guard lock{mutex_};
    return received_;
}

boost::asio::awaitable<Answer> FakeUpstream::ask(Backend backend, std::string method, std::string params) {
    {
        const std::lock_guard lock{mutex_};
        calls_.push_back({backend, std::move(method), std::move(params)});
    }
    if (during_call_) during_call_();
    co_return answer_;
}

std::vector<FakeUpstream::Call> FakeUpstream::calls() const {
    const std::lock_guard lock{mutex_};
    return calls_;
}

void FakeOperator::receive(std::string operation, control::OperatorDone done) {
    std::string error;
    {
        const std::lock_guard lock{mutex_};
        received_.push_back(std::move(operation));
        error = error_;
    }
    if (!holding_back_) done(error);
}

void FakeOperator::pause(std::string by, control::OperatorDone done) {
    {
        const std::lock_guard lock{mutex_};
        client_address_ = std::move(by);
    }
    receive("pause", std::move(done));
}

void FakeOperator::override_leader(control::LeaderOverride request, control::OperatorDone done) {
    {
        const std::lock_guard lock{mutex_};
        client_address_ = std::move(request.by);
    }
    const std::string lasts = request.lasts ? " for " + std::to_string(request.lasts->count()) + " s" : "";
    receive((request.on ? "override on" : "override off") + lasts, std::move(done));
}

std::string FakeOperator::by() const {
    const std::lock_guard lock{mutex_};
    return client_address_;
}

void FakeOperator::change(control::ChangeRequest request, control::OperatorDone done) {
    if (request.warn && !warning.empty()) request.warn(warning);
    constexpr const char* names[] = {"add voter", "add nonvoter", "demote", "remove"};
    receive(names[static_cast<std::size_t>(request.change)] + (" " + request.id.text()) + " " +
                request.address + " " + std::to_string(request.version.value()),
            std::move(done));
}

void FakeOperator::transfer(std::optional<ServerId> target, std::string address, std::string,
                            control::OperatorDone done) {
    receive(target ? "transfer " + target->text() + " " + address : "transfer to anybody", std::move(done));
}

void FakeOperator::reset_head(BlockHash hash, control::OperatorDone done) {
    receive("reset " + to_hex(hash), std::move(done));
}

void FakeOperator::answer_with(std::string error) {
    const std::lock_guard lock{mutex_};
    error_ = std::move(error);
}

std::vector<std::string> FakeOperator::received() const {
    const std::lock_guard lock{mutex_};
    return received_;
}

void RecordingObserver::call_answered(const CallRecord& record) {
    const std::lock_guard lock{mutex_};
    calls_.push_back({std::string{record.method}, record.error_code, record.notification, record.result_bytes});
}

void RecordingObserver::commit_answered(const CommitRecord& record) {
    ++commits;
    if (!record.error.empty()) ++commits_failed;
}

void RecordingObserver::body_refused(std::uint64_t, std::uint64_t) {
    ++bodies_refused;
}

std::vector<RecordingObserver::Call> RecordingObserver::calls() const {
    const std::lock_guard lock{mutex_};
    return calls_;
}

FixtureOptions op_conductor_options() {
    FixtureOptions options;
    options.http.address = "127.0.0.1";
    options.http.port = 0;
    options.http.linger = 200ms;
    options.routes.version = "v1.19.0";
    options.routes.json_body_limit = 5 * 1024 * 1024;
    options.strictness.strict = false;
    return options;
}

RpcFixture::RpcFixture(FixtureOptions options)
    : commits_{committer, observer, {options.strictness, options.refuse_bad_hash}} {
    add_read_methods(methods_, state, state);
    add_commit_method(methods_, commits_);
    add_control_methods(methods_, operators, state);
    add_cluster_methods(methods_, operators, options.compat_go);
    if (options.admin) {
        add_config_method(methods_, R"({"options":{}})");
        add_reset_method(methods_, operators);
    }
    const ProxyDependencies deps{[this] { return state.holds_lease() || state.leader_overridden(); }, upstream};
    const auto proxied =
        add_proxied_methods(methods_,
                            {"eth_getBlockByNumber", "miner_setMaxDASize", "optimism_syncStatus",
                             "optimism_outputAtBlock", "optimism_rollupConfig", "admin_sequencerActive"},
                            deps);
    if (!proxied) throw std::runtime_error{proxied.error().text};
    add_server_methods(methods_, options.routes.version);
    const Routes::Parts parts{methods_, commits_, state, state, observer};
    routes_ = std::make_unique<Routes>(parts, options.routes);
    server = std::make_unique<http::HttpServer>([this] { return threads_.next(); }, *routes_, observer,
                                                options.http);
    const auto bound = server->listen();
    if (!bound) throw std::runtime_error{bound.error().text};
    port_ = *bound;
}

void RpcFixture::stop() {
    if (stopped_) return;
    stopped_ = true;
    boost::asio::co_spawn(threads_.next(), server->stop(), boost::asio::use_future).get();
}

RpcFixture::~RpcFixture() {
    stop();
    threads_.join();
}

}  // namespace conductor::rpc::test
