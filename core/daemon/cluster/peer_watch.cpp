#include "core/daemon/cluster/peer_watch.hpp"

#include <utility>

#include <boost/asio/post.hpp>

#include "core/conductor/peer_status/status_json.hpp"
#include "core/config/load.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/http/endpoint.hpp"
#include "core/lib/runtime/clock.hpp"

namespace conductor::daemon {

namespace {

using peer_status::NoteKind;
using peer_status::Reach;

ErrorText entry_error(const config::PeerRpc& entry, const std::string& problem) {
    return ErrorText{"invalid peers rpc: " + go_quote(entry.id) + ": " + problem};
}

}  // namespace

Result<peer_status::AddressBook, ErrorText> address_book(const config::Settings& settings) {
    std::vector<peer_status::Listed> listed;
    for (const auto& entry : settings.peers.rpc) {
        if (entry.id == settings.raft.server_id) continue;  // all members may share one list
        const auto endpoint = http::read_endpoint(entry.url, entry.ca);
        if (!endpoint) return entry_error(entry, endpoint.error().text);
        if (!endpoint->trust && !entry.ca.empty())
            return entry_error(entry, "ca is for https, and its url is http");
        std::string token;
        if (!entry.token_file.empty()) {
            token = config::read_token(entry.token_file);
            if (token.empty())
                return entry_error(entry, "token_file " + entry.token_file + " cannot be read or is empty");
        }
        listed.push_back({ServerId{entry.id}, endpoint->url, std::move(token), endpoint->trust});
    }
    return peer_status::AddressBook{ServerId{settings.raft.server_id}, settings.rpc.port, std::move(listed)};
}

PeerWatch::PeerWatch(boost::asio::io_context& core, const config::Settings& settings,
                     peer_status::AddressBook book)
    : core_{core}, settings_{settings}, book_{std::move(book)} {}

void PeerWatch::fill(peer_status::Table& table, std::function<void()> polled) {
    poller_.emplace(
        core_, ServerId{settings_.raft.server_id},
        peer_status::PollerSettings{settings_.peers.poll_interval, settings_.peers.poll_timeout}, table,
        peer_status::Poller::Callbacks{[this](const peer_status::Note& note) { take(note); },
                                       [this, polled = std::move(polled)] {
                                           warn_of_absences();
                                           polled();
                                       },
                                       [this](const ServerId& id, transport::ReportDone done) {
                                           links_->ask_for_report(id, std::move(done));
                                       },
                                       [this](const peer_status::Status& status) { learn(status); }});
}

// Posted, because the poller is still working on that report.
void PeerWatch::learn(const peer_status::Status& status) {
    if (!book_.learn(status.id, status.rpc_address)) return;
    boost::asio::post(core_, [this] {
        if (links_ != nullptr) poller_->set_contacts(contacts_ = book_.contacts(servers_));
    });
}

boost::asio::awaitable<void> PeerWatch::stop() {
    links_ = nullptr;
    co_await poller_->stop();
    co_await queries_.stop();
    co_await allowed_.stop();
}

void PeerWatch::poll(const control::MembershipView& membership) {
    servers_ = membership.servers;
    contacts_ = book_.contacts(servers_);
    poller_->set_contacts(contacts_);
    allowed_.set_members(membership.servers);
}

// A conductord reports only to the members that it lists. op-conductor refuses the question.
void PeerWatch::ask_host_of(const consensus::Sender& candidate, Answered done) {
    if (links_ == nullptr) return;
    links_->ask_stranger(
        candidate, [this, candidate, done = std::move(done)](const Result<std::string, ErrorText>& report) {
            if (!report) return done({{.id = candidate.id, .raft_port_silent = true}});
            if (!report->empty()) return done({{candidate.id, peer_status::MembershipAnswer::listed}});
            if (links_ != nullptr) queries_.ask_host_of(candidate, done);
        });
}

void PeerWatch::ask_stranger(const consensus::Sender& server, Reported done) {
    if (links_ == nullptr) return;
    links_->ask_stranger(server, [done = std::move(done)](const Result<std::string, ErrorText>& report) {
        done(report ? peer_status::read_status(*report) : std::nullopt);
    });
}

std::string PeerWatch::rpc_url(const ServerId& id) const {
    for (const auto& contact : contacts_) {
        if (contact.member.id != id || contact.member.reach == Reach::none) continue;
        // Every caller gets this URL, and a path may contain a key.
        const auto path = contact.url.target.substr(0, contact.url.target.find('?'));
        return masked_url((contact.trust ? "https://" : "http://") + contact.url.place() +
                          (path == "/" ? "" : path));
    }
    return {};
}

void PeerWatch::take(const peer_status::Note& note) {
    if (note.kind == NoteKind::silent)
        absent_.insert_or_assign(note.id, std::pair{note, raft_node::Absence{now()}});
    if (note.kind == NoteKind::back) absent_.erase(note.id);
    log(note, logging::Level::info);
}

void PeerWatch::warn_of_absences() {
    std::erase_if(absent_, [this](const auto& entry) {
        return std::ranges::count(servers_, entry.first, &consensus::Server::id) == 0;
    });
    for (auto& [id, entry] : absent_)
        if (entry.second.becomes_warning(now())) log(entry.first, logging::Level::warn);
}

void PeerWatch::log(const peer_status::Note& note, logging::Level of_silence) const {
    std::string rpc;
    for (const auto& contact : contacts_)
        if (contact.member.id == note.id && contact.member.reach != Reach::none)
            rpc = contact.url.place() + (contact.member.reach == Reach::guessed ? " (guessed)" : "");
    switch (note.kind) {
        case NoteKind::silent:
            return logging::log(
                of_silence, "another conductor does not answer, its state is unknown",
                {{"peer", note.id}, {"rpc", rpc}, {"why", note.detail}, {"event", "peer_unknown"}});
        case NoteKind::back:
            return logging::info("another conductor answers again",
                                 {{"peer", note.id}, {"rpc", rpc}, {"event", "peer_known"}});
        case NoteKind::another_id:
            return logging::warn(
                "a server with another id responds at a member's RPC address",
                {{"peer", note.id}, {"rpc", rpc}, {"why", note.detail}, {"event", "peer_other_id"}});
        case NoteKind::lease_differs:
            return logging::warn("another conductor has a different raft.lease-timeout",
                                 {{"peer", note.id}, {"lease", note.detail}, {"event", "peer_lease"}});
    }
}

}  // namespace conductor::daemon
