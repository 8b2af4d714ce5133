// The client side towards one peer (docs/formats/wire.md#connections). It has four connections: heartbeats,
// which must not wait behind a payload; votes; reports; and appends with TimeoutNow, which no later entry may
// overtake. Each snapshot uses a new connection. Payloads go to the socket without a copy.
//
// All calls and callbacks run on one thread or strand. A callback never runs inside a call.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>
#include <set>
#include <span>
#include <string>
#include <utility>

#include <map>

#include "core/lib/runtime/task_group.hpp"
#include "core/raft/consensus/message.hpp"
#include "core/raft/transport/rpc_connection.hpp"
#include "core/raft/wire/entry.hpp"
#include "core/raft/wire/protocol.hpp"

namespace conductor::transport {

/// Gets the peer's report, which is empty if the peer has responded without one.
using ReportDone = std::function<void(Result<std::string, ErrorText>)>;

class PeerLink {
public:
    /// `self` is the header of all requests; the address of `peer` is resolved at every dial.
    PeerLink(boost::asio::any_io_executor executor, consensus::Sender self, consensus::Sender peer,
             RpcConnectionOptions options, LinkEvents events, tls::LivePolicy tls = {});

    /// Each request ends in one on_reply or on_unanswered, unless stop() comes first.
    /// `request` must be a request. `entries` belong to an append, `payload` to a snapshot.
    void send(consensus::Exchange exchange, const consensus::Message& request,
              std::span<const wire::EncodedEntry> entries = {}, Bytes payload = {});
    /// `done` runs once, within a few seconds, unless stop() comes first. The caller limits the open questions.
    void ask_for_report(const wire::Question& question, ReportDone done);
    /// Applies to the next request.
    void introduce(consensus::Sender self) { self_ = std::move(self); }
    /// Applies to the next dial. An open connection stays until it breaks or returns an error.
    void set_address(std::string address);
    [[nodiscard]] const std::string& address() const noexcept { return peer_.address; }
    /// The links of one member share the rule.
    void replace_bulk_by(std::shared_ptr<LossRule> rule) { bulk_.replace_by(std::move(rule)); }
    /// Closes the connection that carries appends.
    void reopen_bulk() { bulk_.reopen(); }
    [[nodiscard]] bool bulk_advances() { return bulk_.advances(); }
    /// The policy has changed, or the peer has shown that it speaks TLS. No request fails by this call.
    void review_tls();
    [[nodiscard]] bool has_plain_connection() const;
    [[nodiscard]] const std::string& why_no_tls() const noexcept { return dialler_.why_no_tls(); }

    /// Ends all connections. Nothing may be sent any more.
    boost::asio::awaitable<void> stop() { return tasks_.stop(); }

private:
    boost::asio::awaitable<void> send_snapshot(OutgoingRequest outgoing);
    void ask(RpcConnection& connection, OutgoingRequest outgoing);
    void renew_outdated();
    void replace_silent(Instant since);
    void prepare_connections();
    boost::asio::awaitable<void> prepare(RpcConnection& connection);
    [[nodiscard]] OutgoingRequest report_request(const wire::Question& question) const;
    [[nodiscard]] LinkEvents report_events();
    /// Fails a request that was never sent.
    void fail_later(consensus::Exchange exchange, std::string why);

    boost::asio::any_io_executor executor_;
    consensus::Sender self_;
    consensus::Sender peer_;
    RpcConnectionOptions options_;
    LinkEvents events_;
    std::size_t snapshots_under_way_{0};
    std::set<const RpcConnection*> being_prepared_;
    Instant open_ahead_after_{};
    Instant unanswered_since_{};  ///< the beginning of the last wait that timed out
    TaskGroup tasks_;
    Dialler dialler_;
    RpcConnection heartbeats_;
    RpcConnection elections_;
    RpcConnection bulk_;
    RpcConnection reports_;
    std::map<consensus::Exchange, ReportDone> awaited_reports_;
    consensus::Exchange last_question_;
};

}  // namespace conductor::transport
