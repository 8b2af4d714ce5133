#include "core/lib/http/gate.hpp"

#include <mutex>
#include <set>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/log_allowance.hpp"

namespace conductor::http {

namespace {

// A series of a metric stays for ever, so only the first callers get their own.
class CallerLabels {
public:
    std::string_view of(std::string_view caller) {
        constexpr std::size_t most_labels = 64;
        const std::lock_guard lock{mutex_};
        if (const auto known = labels_.find(caller); known != labels_.end()) return *known;
        if (labels_.size() == most_labels) return "other";
        return *labels_.emplace(caller).first;
    }

private:
    std::mutex mutex_;
    std::set<std::string, std::less<>> labels_;
};

auth::Proof proof_of(const RequestHead& head) {
    auth::Proof proof{head.authorization};
    if (const auto& certificate = head.client.certificate) {
        proof.certificate = certificate->name;
        proof.member = certificate->member;
    }
    return proof;
}

auth::NodeCall node_call_of(const RequestHead& head) {
    return auth::node_call(proof_of(head), !head.client.tls && !head.client.loopback);
}

std::optional<boost::asio::ip::address> address_of(const ClientInfo& client) {
    boost::system::error_code unknown;
    const auto address = boost::asio::ip::make_address(client.address, unknown);
    return unknown ? std::nullopt : std::optional{address};
}

}  // namespace

struct Gate::State {
    GateOptions options;
    CallerLabels names;
    CallerLabels addresses;  ///< apart, so that strangers cannot use up the labels of known callers
    LogAllowance plain_lines;
    LogAllowance refusal_lines;
    LogAllowance public_lines;

    void count(std::string_view name, std::string_view address, std::string_view missing, bool enforced) {
        if (options.count)
            options.count(
                {options.port, name.empty() ? addresses.of(address) : names.of(name), missing, enforced});
    }
};

Gate::Gate(GateOptions options) : state_{std::make_unique<State>()} {
    if (!options.callers) options.callers = std::make_shared<auth::CallerBook>();
    state_->options = std::move(options);
}

Gate::~Gate() = default;

std::optional<HttpResponse> Gate::refuse_plain(const ClientInfo& client) const {
    const auto& options = state_->options;
    if (client.tls || (client.loopback && options.plain_from_loopback)) return std::nullopt;
    const auto mode = tls::current(options.tls).mode;
    if (mode == tls::Mode::off) return std::nullopt;
    const bool enforced = mode == tls::Mode::require;
    state_->count({}, client.address, "tls", enforced);
    if (options.callers->note_plain(options.port, client.address, now()))
        state_->plain_lines.warn(
            enforced ? "refused a client without TLS" : "tls.mode=require would refuse this client",
            {{"port", options.port}, {"address", client.address}, {"event", "plain_client"}});
    if (!enforced) return std::nullopt;
    auto response = text_response(403,
                                  "TLS required: this member has tls.mode=require; use https:// on the same "
                                  "port, and trust the CA in its tls.ca");
    response.last = true;
    return response;
}

Pass Gate::pass(const RequestHead& head) const {
    Pass pass;
    pass.gate_ = state_.get();
    pass.head_ = &head;
    if (!state_->options.auth) return pass;
    const auto policy = state_->options.auth->get();
    if (policy->mode == auth::Mode::off) return pass;
    pass.mode_ = policy->mode;
    pass.identity_ = auth::identify(policy->credentials, proof_of(head));
    if (pass.identity_.roles.has(auth::Role::node)) note_node(head);
    pass.address_ = head.client.address;
    return pass;
}

void Gate::note_node(const RequestHead& head) const {
    state_->options.callers->note_node(node_call_of(head));
}

void Gate::note_stored(const RequestHead& head) const {
    note_node(head);
    const auto& access = state_->options.public_access;
    if (access && !pass(head).is_trusted(auth::Role::node)) access->get()->commits->public_commit_stored();
}

void Pass::note_commit() const {
    if (head_ != nullptr && gate_->options.public_access && is_trusted(auth::Role::node))
        gate_->options.public_access->get()->commits->trusted_commit_came();
}

void Pass::note_leader_question(std::string_view peer) const {
    if (head_ == nullptr || !gate_->options.callers->listens()) return;
    gate_->options.callers->note_question({now(), head_->client.address, std::string{peer},
                                           node_call_of(*head_), allows(auth::Role::node),
                                           may_change(auth::Role::node)});
}

auth::Roles Pass::proven_roles() const {
    const auto& policy = gate_->options.auth;
    return policy ? auth::identify(policy->get()->credentials, proof_of(*head_)).roles : auth::Roles{};
}

auth::Reader Pass::reader() const {
    if (head_ == nullptr) return {};
    return {auth::marks_of(proof_of(*head_)), proven_roles().has(auth::Role::member),
            !head_->client.tls && !head_->client.loopback};
}

bool Pass::is_trusted(auth::Roles needed) const {
    if (head_->client.loopback) return true;
    const auto address = address_of(head_->client);
    return (address && !gate_->options.public_access->get()->is_stranger(*address)) ||
           proven_roles().satisfy(needed);
}

bool Pass::may_change(auth::Roles needed) const {
    if (head_ == nullptr || !gate_->options.public_access || needed.has(auth::Role::batcher)) return true;
    const auto access = gate_->options.public_access->get();
    if (!needed.has(auth::Role::node)) return access->changes || is_trusted(needed);
    return access->node_calls || is_trusted(needed) || !access->commits->why_open(now()).empty();
}

std::string Pass::address_refusal(std::string_view what, auth::Roles needed) const {
    if (may_change(needed)) return {};
    const auto& address = head_->client.address;
    auto why =
        text::concat("permission denied: ", what, " needs the role ", (needed | auth::Role::admin).text(),
                     ", because ", address,
                     " is a public address; call from a private address or a member's host, send a token "
                     "of auth.file, or open the port to everybody with auth.mode=off");
    gate_->public_lines.warn(
        "refused a caller with a public address",
        {{"port", gate_->options.port}, {"address", address}, {"err", why}, {"event", "public_refused"}});
    if (gate_->options.refused) gate_->options.refused(what, why, true);
    return why;
}

bool Pass::is_local_or_operator() const {
    if (head_ == nullptr) return true;
    const auto address = address_of(head_->client);
    return (address && is_own_address(*address)) || proven_roles().has(auth::Role::admin);
}

std::string Pass::refusal(std::string_view what, auth::Roles needed) const {
    if (mode_ == auth::Mode::off || identity_.roles.satisfy(needed)) return {};
    const bool enforced = mode_ == auth::Mode::enforce;
    auto why = auth::refusal_text(identity_, what, needed);
    gate_->count(name(), address_, identity_.roles.empty() ? "credential" : "role", enforced);
    if (gate_->options.callers->note_refused(name(), address_, what, needed, now()))
        gate_->refusal_lines.warn(enforced ? "refused a call" : "auth.mode=enforce would refuse this call",
                                  {{"caller", name()},
                                   {"address", address_},
                                   {"method", what},
                                   {"needs", needed.text()},
                                   {"err", why},
                                   {"event", "auth_refused"}});
    if (!enforced) return {};
    if (gate_->options.refused) gate_->options.refused(what, why, false);
    return why;
}

std::optional<HttpResponse> Pass::refuse(std::string_view what, auth::Roles needed) const {
    const auto why = refusal(what, needed);
    if (why.empty()) return std::nullopt;
    if (!identity_.roles.empty()) return text_response(403, why);
    auto response = text_response(401, why);
    // A browser asks for a password only after a challenge for Basic.
    response.fields.emplace_back("Www-Authenticate", R"(Basic realm="conductord")");
    return response;
}

}  // namespace conductor::http
