// Applies `tls.mode`, `auth.mode` and the rule for public addresses to the requests of one port
// (docs/design/rpc.md#roles). It logs and records every refusal, also one that `prefer` or `warn` does not
// carry out. Any thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/auth/caller_book.hpp"
#include "core/lib/auth/reader.hpp"
#include "core/lib/http/message.hpp"
#include "core/lib/runtime/public_access.hpp"
#include "core/lib/tls/policy.hpp"

namespace conductor::http {

/// A refusal as labels of a metric: each field has a bounded number of values.
struct Refusal {
    std::string_view port;
    std::string_view caller;   ///< a name, else an address; `other` once there are too many
    std::string_view missing;  ///< `tls`, `credential` or `role`
    bool enforced{false};
};

struct GateOptions {
    std::string port;  ///< its name, such as `rpc`
    tls::LivePolicy tls{};
    auth::LivePolicy auth{};
    std::shared_ptr<auth::CallerBook> callers{};  ///< null: the gate keeps its own
    bool plain_from_loopback{false};              ///< also under `require`
    std::function<void(const Refusal&)> count{};
    LivePublicAccess public_access{};
    /// A call of `what` is not served, for the address of its caller or else for its credential.
    std::function<void(std::string_view what, const std::string& why, bool for_address)> refused{};
};

class Pass;

class Gate {
public:
    explicit Gate(GateOptions options);
    ~Gate();

    /// The response to a plain request under `require`. It ends the connection.
    [[nodiscard]] std::optional<HttpResponse> refuse_plain(const ClientInfo& client) const;
    /// Uses the credentials of this moment, so a reload also affects open connections. The gate and `head`
    /// outlive the result.
    [[nodiscard]] Pass pass(const RequestHead& head) const;
    /// Records that the request has stored a block, and so came from the member's node.
    void note_stored(const RequestHead& head) const;

private:
    friend class Pass;
    void note_node(const RequestHead& head) const;
    struct State;
    std::unique_ptr<State> state_;
};

/// What the caller of one request may do. A default one allows everything.
class Pass {
public:
    Pass() = default;

    /// Empty without a valid credential.
    [[nodiscard]] const std::string& name() const { return identity_.name; }
    /// False only if refusal() would return a text. Records nothing.
    [[nodiscard]] bool allows(auth::Roles needed) const {
        return mode_ != auth::Mode::enforce || identity_.roles.satisfy(needed);
    }
    /// Why the caller may not use `what`; empty if it is served. `what` must not be text of the client.
    [[nodiscard]] std::string refusal(std::string_view what, auth::Roles needed) const;
    /// The same as a response: 401 without a valid credential, else 403.
    [[nodiscard]] std::optional<HttpResponse> refuse(std::string_view what, auth::Roles needed) const;
    /// Whether the caller's address or credential allows a change that needs these roles. Records nothing.
    [[nodiscard]] bool may_change(auth::Roles needed) const;
    /// Why may_change() is false; empty if it is true.
    [[nodiscard]] std::string address_refusal(std::string_view what, auth::Roles needed) const;
    /// Records that the request is a commit.
    void note_commit() const;
    /// Records that the request asks who leads, if a probe listens for that. `peer` is the address with the
    /// port.
    void note_leader_question(std::string_view peer) const;
    /// Whether the caller is on this host or has an operator's credential, whatever the mode.
    [[nodiscard]] bool is_local_or_operator() const;
    /// The caller as another member would judge it, whatever the mode of this one.
    [[nodiscard]] auth::Reader reader() const;

private:
    friend class Gate;
    /// Those of the credential, whatever the mode.
    [[nodiscard]] auth::Roles proven_roles() const;
    /// Whether the caller is served although the port is closed to public addresses.
    [[nodiscard]] bool is_trusted(auth::Roles needed) const;

    Gate::State* gate_{nullptr};
    const RequestHead* head_{nullptr};
    auth::Mode mode_{auth::Mode::off};
    auth::Identity identity_;
    std::string_view address_;
};

}  // namespace conductor::http
