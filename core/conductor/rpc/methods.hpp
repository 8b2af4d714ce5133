// The table of JSON-RPC methods. A method takes typed positional parameters and returns JSON text or an error,
// directly or as a coroutine. It runs on a network thread. The table must not change once the server listens.
//
// To add a method, call MethodTable::add, and list the method and its roles in docs/rpc.md. Call it in
// - conductor_methods.cpp if it reads state that any thread may read,
// - status_methods.cpp if it reads state of the core thread,
// - operator_methods.cpp if it changes state,
// - the module that serves it, if that is outside core/conductor, such as core/tools/diagnostics.
// core/daemon/daemon_rpc.cpp builds the table, and adds the methods that need several parts of the daemon.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/this_coro.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "core/conductor/rpc/params.hpp"
#include "core/conductor/rpc/pending.hpp"
#include "core/lib/http/gate.hpp"

namespace conductor::rpc {

/// The JSON text of `result`, or the error.
using Answer = Result<std::string, RpcError>;

/// A method's caller needs one of `roles`, or the role operator (docs/rpc.md#roles). There is no default.
class Access {
public:
    /// The origin rule lets any web page call such a method (docs/design/rpc.md#requests-from-web-pages).
    static constexpr Access read(auth::Roles callers) { return {false, false, callers}; }
    static constexpr Access write(auth::Roles callers) { return {true, true, callers}; }
    /// Like write(), but a caller at a public address reaches the method. That must refuse a change itself.
    static constexpr Access inspect(auth::Roles callers) { return {true, false, callers}; }
    bool writes;
    bool checks_address;  ///< docs/security.md#public-addresses
    auth::Roles roles;

private:
    constexpr Access(bool changes, bool by_address, auth::Roles callers)
        : writes{changes}, checks_address{by_address}, roles{callers} {}
};

inline constexpr Access operator_only = Access::write(auth::Role::admin);

/// The client of a request.
struct Caller {
    Caller(bool may_write, Instant until, std::string_view from, http::Pass rights = {})
        : trusted{may_write}, answer_by{until}, peer{from}, pass{std::move(rights)} {}
    bool trusted{true};  ///< false for a web page of an unlisted origin, which may call only read methods
    Instant answer_by;
    std::string_view peer;  ///< `host:port`; outlives the call
    http::Pass pass;
};

struct Method {
    /// Takes `Params` by value, because a coroutine starts after the caller's temporaries are destroyed.
    using Coroutine = std::function<boost::asio::awaitable<Answer>(Params, const Caller&)>;
    Access access;
    std::function<Answer(const Params&)> run_sync{};
    Coroutine run_async{};  ///< used if `run_sync` is empty
};

/// An error with the general code −32000.
[[nodiscard]] inline RpcError application_error(std::string text) {
    return {code::application, std::move(text), {}};
}

/// For an operation that ends with a callback on another thread: calls `start` with that callback, waits for
/// its value and converts it to an Answer.
template <class Start, class T, class Converted>
boost::asio::awaitable<Answer> answer_from_callback(Start start, Converted (*convert)(const T&)) {
    const Pending<T> pending{co_await boost::asio::this_coro::executor};
    start([pending](T result) { pending.give(std::move(result)); });
    const auto value = co_await pending.wait();
    if (!value) co_return application_error("request timed out");
    co_return convert(*value);
}

class MethodTable {
public:
    /// Example: `add<std::string, std::optional<std::uint64_t>>("conductor_x", operator_only, f)`.
    /// `f` receives the decoded arguments and returns Answer or awaitable<Answer>. It is called concurrently. A
    /// coroutine is cancelled at the request's deadline, and its result is then discarded.
    template <class... Args, class F>
    void add(std::string name, Access access, F f) {
        Method method{access};
        if constexpr (std::is_same_v<std::invoke_result_t<F, Args...>, Answer>) {
            method.run_sync = [f = std::move(f)](const Params& params) -> Answer {
                auto arguments = decode_params<Args...>(params);
                if (!arguments) return arguments.error();
                return std::apply(f, std::move(*arguments));
            };
        } else {
            method.run_async = [f = std::move(f)](Params params,
                                                  const Caller&) -> boost::asio::awaitable<Answer> {
                auto arguments = decode_params<Args...>(params);
                if (!arguments) co_return arguments.error();
                auto running = std::apply(f, std::move(*arguments));
                co_return co_await std::move(running);
            };
        }
        insert(std::move(name), std::move(method));
    }

    /// For a method that reads its parameters itself.
    void add_raw(std::string name, Access access, std::function<boost::asio::awaitable<Answer>(Params)> f) {
        add_with_caller(std::move(name), access,
                        [f = std::move(f)](const Params& params, const Caller&) { return f(params); });
    }

    /// For a method that needs to know its caller, which is valid until the method returns.
    void add_with_caller(std::string name, Access access, Method::Coroutine f) {
        insert(std::move(name), {access, {}, std::move(f)});
    }

    /// Returns null for an unknown method. Names are case-sensitive.
    [[nodiscard]] const Method* find(std::string_view name) const;
    /// Sorted.
    [[nodiscard]] std::vector<std::string> names() const;
    /// `{"conductor":"1.0",…}`: every namespace that has a method, and `rpc`.
    [[nodiscard]] std::string modules() const;

private:
    void insert(std::string name, Method method);

    std::map<std::string, Method, std::less<>> methods_;
};

}  // namespace conductor::rpc
