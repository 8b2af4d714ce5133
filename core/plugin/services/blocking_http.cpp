#include "core/plugin/services/blocking_http.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/cancellation_signal.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <ctime>
#include <functional>
#include <list>
#include <mutex>
#include <optional>
#include <thread>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/http/client.hpp"
#include "core/lib/http/url_secrets.hpp"
#include "core/lib/resources/resources.hpp"
#include "core/plugin/common/owned_fd.hpp"
#include "core/plugin/loading/secret_values.hpp"
#include "core/plugin/services/http_target.hpp"

namespace conductor::plugin {

namespace asio = boost::asio;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

namespace {

using HttpOutcome = Result<http::Answer, http::Failure>;

// State of one request, shared by the caller and the I/O thread. The mutex guards only `outcome`. Only the I/O
// thread uses `signal`.
struct Exchange {
    Exchange() : done{open_or_use_spare([] { return eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK); })} {}

    void finish(std::optional<HttpOutcome> how) {
        {
            const std::lock_guard lock{mutex};
            outcome = std::move(how);
        }
        const std::uint64_t one = 1;
        [[maybe_unused]] const auto written = write(done.get(), &one, sizeof one);
    }

    OwnedFd done;
    std::mutex mutex;
    std::optional<HttpOutcome> outcome;  ///< empty if the request was cancelled
    asio::cancellation_signal signal;
};

HttpError late() {
    return {HttpError::Kind::timed_out, "context deadline exceeded"};
}

HttpError error_of(const http::Failure& failure) {
    switch (failure.code) {
        case http::Errc::timed_out:
            return {HttpError::Kind::timed_out, failure.text};
        case http::Errc::too_large:
            return {HttpError::Kind::too_large, failure.text};
        default:
            return {HttpError::Kind::unreachable, failure.text};
    }
}

enum class Woken : std::uint8_t { done, cancelled, late };

// Waits with poll(), so that neither a stuck I/O thread nor a jump of the wall clock can delay the caller.
Woken wait(int done, int cancel_fd, SteadyTime deadline) {
    while (true) {
        const auto left = std::chrono::ceil<milliseconds>(deadline - steady_clock::now());
        if (left <= milliseconds::zero()) return Woken::late;
        std::array<pollfd, 2> watched{pollfd{done, POLLIN, 0}, pollfd{cancel_fd, POLLIN, 0}};
        constexpr milliseconds longest{60'000};
        if (poll(watched.data(), watched.size(), static_cast<int>(std::min(left, longest).count())) <= 0)
            continue;
        if (watched[0].revents != 0) return Woken::done;
        if (watched[1].revents != 0) return Woken::cancelled;
    }
}

// People paste URLs with a last slash, a key in the query, or a fragment.
std::string url_with_path(std::string_view url, std::string_view path) {
    const auto split_query = [](std::string_view text) {
        text = text.substr(0, text.find('#'));
        const auto mark = std::min(text.find('?'), text.size());
        return std::pair{text.substr(0, mark), std::string{text.substr(mark)}};
    };
    auto [base, query] = split_query(url);
    auto [more, more_query] = split_query(path);
    while (!more.empty() && base.ends_with('/')) base.remove_suffix(1);
    if (!query.empty() && !more_query.empty()) more_query.front() = '&';
    return text::concat(base, more, query, more_query);
}

// Seconds or a date (RFC 9110, section 10.2.3). Some chats send fractions of seconds.
std::chrono::seconds retry_pause(const std::string& field) {
    constexpr double longest_s = 3600;
    std::tm date{};
    const bool is_date = ::strptime(field.c_str(), "%a, %d %b %Y %T GMT", &date) != nullptr;
    const double seconds =
        is_date ? std::difftime(::timegm(&date), std::time(nullptr)) : std::strtod(field.c_str(), nullptr);
    return std::chrono::ceil<std::chrono::seconds>(
        std::chrono::duration<double>{seconds > 0 ? std::min(seconds, longest_s) : 0});
}

// Cleans what a plugin may quote in an error. A result must reach the plugin unchanged, also beside an error in
// a batch.
void clean_errors(HttpReply& reply, bool json_rpc, const http::Url& url) {
    const bool accepted = reply.status >= 200 && reply.status <= 299;
    if (accepted && !json_rpc) return;
    const auto has_result = [](const json::View& one) {
        return one["error"].is_null() && one["result"].exists();
    };
    const auto body = accepted ? json::View::parse(reply.body) : json::View{};
    if (!body.is_array()) {
        if (!has_result(body)) reply.body = http::without_secrets(std::move(reply.body), url);
        return;
    }
    json::Array batch;
    for (const auto& one : body.elements()) {
        const std::string raw{one.raw()};
        batch.raw(has_result(one) ? raw : http::without_secrets(raw, url));
    }
    reply.body = batch.text();
}

}  // namespace

struct BlockingHttp::Worker {
    explicit Worker(LookupBudget& lookups) : client{std::bind_front(&resolve_with_budget, std::ref(lookups))} {}
    ~Worker() {
        context.stop();
        thread.join();
    }
    Worker(const Worker&) = delete;
    Worker& operator=(const Worker&) = delete;

    /// Takes renewed files first. It reads them on the caller's thread, so that they delay no other plugin.
    [[nodiscard]] std::shared_ptr<const HttpTarget> target(std::string_view name) {
        std::unique_lock lock{mutex};
        const auto found = targets.find(name);  // no entry is ever erased
        if (found == targets.end()) return nullptr;
        auto known = found->second;
        lock.unlock();
        auto renewed = renewed_target(found->first, *known);
        if (!renewed) return known;
        lock.lock();
        if (found->second == known) found->second = std::make_shared<const HttpTarget>(std::move(*renewed));
        return found->second;
    }

    /// Runs the request on the I/O thread and waits until it completes, is cancelled or times out.
    Result<HttpReply, HttpError> send(http::Call request, int cancel_fd, SteadyTime until) {
        const auto exchange = std::make_shared<Exchange>();
        if (exchange->done.get() < 0) return HttpError{HttpError::Kind::unreachable, "too many open files"};
        if (under_way.fetch_add(1) >= max_under_way) {
            under_way.fetch_sub(1);
            return HttpError{HttpError::Kind::unreachable, "too many concurrent requests"};
        }
        auto completed = [this, exchange](const std::exception_ptr& failure, HttpOutcome outcome) {
            under_way.fetch_sub(1);
            if (failure) return exchange->finish(std::nullopt);
            exchange->finish(std::move(outcome));
        };
        asio::post(context, [this, exchange, completed, request = std::move(request)]() mutable {
            asio::co_spawn(context, client.exchange(std::move(request)),
                           asio::bind_cancellation_slot(exchange->signal.slot(), std::move(completed)));
        });
        const auto woken = wait(exchange->done.get(), cancel_fd, until);
        if (woken != Woken::done) {
            asio::post(context, [exchange] { exchange->signal.emit(asio::cancellation_type::terminal); });
            if (woken == Woken::late) return late();
            return HttpError{HttpError::Kind::cancelled, "context canceled"};
        }
        const std::lock_guard lock{exchange->mutex};
        if (!exchange->outcome) return late();
        auto& outcome = *exchange->outcome;
        if (!outcome) return error_of(outcome.error());
        return HttpReply{outcome->status, std::move(outcome->body), retry_pause(outcome->retry_after)};
    }

    std::mutex mutex;  // guards `targets`, which a reload changes while plugins send requests
    std::map<std::string, std::shared_ptr<const HttpTarget>, std::less<>> targets;
    std::atomic<std::size_t> under_way{0};
    std::atomic<std::uint64_t> renewals{0};
    asio::io_context context{1};
    http::Client client;  // destroyed before the context that owns its sockets
    asio::executor_work_guard<asio::io_context::executor_type> busy{context.get_executor()};
    std::thread thread{[this] { context.run(); }};
};

Result<std::shared_ptr<BlockingHttp>, ErrorText> BlockingHttp::make(const HttpEndpoints& endpoints) try {
    auto client = std::make_shared<BlockingHttp>();
    if (const auto added = client->renew(endpoints); !added) return added.error();
    return client;
} catch (const std::system_error& error) {
    return ErrorText{std::string{"no thread for an HTTP client: "} + error.what()};
}

std::string BlockingHttp::fault_of(const std::string& name, const HttpEndpoint& endpoint) {
    const auto target = target_of(name, endpoint);
    return target ? "" : target.error().text;
}

// Each client has lookups of its own, so that the hanging names of advice delay no gate and no driver.
BlockingHttp::BlockingHttp() {
    static auto& budgets = *new std::list<LookupBudget>;  // abandoned lookups use them at any later time
    static auto& mutex = *new std::mutex;
    const std::scoped_lock lock{mutex};
    auto& lookups = budgets.emplace_back();
    lookups.limit = 16;
    worker_ = std::make_unique<Worker>(lookups);
}
BlockingHttp::~BlockingHttp() = default;

Result<void, ErrorText> BlockingHttp::renew(const HttpEndpoints& endpoints, const std::set<std::string>& kept) {
    std::map<std::string, HttpTarget> targets;
    for (const auto& [name, endpoint] : endpoints) {
        auto target = target_of(name, endpoint);
        if (!target) return target.error();
        targets.emplace(name, std::move(*target));
    }
    const std::lock_guard lock{worker_->mutex};
    for (const auto& [name, target] : targets)
        if (!kept.contains(name))
            worker_->targets.insert_or_assign(name, std::make_shared<const HttpTarget>(target));
    ++worker_->renewals;
    return {};
}

HttpEndpoints BlockingHttp::endpoints() const {
    HttpEndpoints out;
    const std::lock_guard lock{worker_->mutex};
    for (const auto& [name, target] : worker_->targets) out.emplace(name, target->endpoint);
    return out;
}

std::vector<std::string> BlockingHttp::tokens() const {
    std::vector<std::string> out;
    const std::lock_guard lock{worker_->mutex};
    for (const auto& [name, target] : worker_->targets)
        if (is_maskable(target->token)) out.push_back(target->token);
    return out;
}

std::uint64_t BlockingHttp::renewals() const {
    return worker_->renewals;
}

Result<HttpReply, HttpError> BlockingHttp::post(const HttpCall& call) {
    return exchange("POST", call);
}

Result<HttpReply, HttpError> BlockingHttp::get(const HttpCall& call) {
    return exchange("GET", call);
}

Result<HttpReply, HttpError> BlockingHttp::exchange(std::string_view method, const HttpCall& call) {
    const auto target = worker_->target(call.endpoint);
    if (!target)
        return HttpError{HttpError::Kind::no_endpoint,
                         "no endpoint named `" + std::string{call.endpoint} + "`"};

    const auto begun = steady_clock::now();
    const Duration unless_set =
        call.deadline == SteadyTime::max() ? std::chrono::seconds{5} : call.deadline - begun;
    const auto until = std::min(call.deadline, begun + target->endpoint.timeout.value_or(unless_set));
    if (until <= begun) return late();

    // Any other first character could change the host of the URL, and the credentials would be sent there.
    if (!call.path.empty() && call.path.front() != '/' && call.path.front() != '?')
        return HttpError{HttpError::Kind::unreachable, "a path begins with `/` or `?`"};
    auto url = url_of(url_with_path(target->endpoint.url, call.path));
    if (!url) return HttpError{HttpError::Kind::unreachable, url.error().text};

    http::Call request{*url, std::string{call.body}};
    request.method = method;
    if (call.body.empty()) request.fields.clear();
    request.fields.insert(request.fields.end(), target->endpoint.fields.begin(), target->endpoint.fields.end());
    request.limit = until - begun;
    request.answer_limit = call.limit;
    request.trust = target->trust;
    request.own_connection = call.tests_certificate && !target->endpoint.cert.empty();
    if (method == "GET" || call.tests_certificate) request.repeat = http::Repeat::once;
    auto reply = worker_->send(std::move(request), call.cancel_fd, until);
    url->authorization = target->secrets.authorization;
    if (!reply) {
        auto error = reply.error();
        if (error.text.ends_with('"'))
            error.text = http::without_secrets(error.text, *url);  // quotes the server
        return error;
    }
    // Most URLs have no secret, and a block is too large to be scanned without need.
    if (url->target != "/" || !url->authorization.empty())
        clean_errors(*reply, call.json_rpc && method == "POST", *url);
    return reply;
}

}  // namespace conductor::plugin
