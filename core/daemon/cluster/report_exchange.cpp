#include "core/daemon/cluster/report_exchange.hpp"

#include <algorithm>
#include <boost/endian/conversion.hpp>
#include <utility>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

constexpr auto round_limit = 700ms;  // below the second that the page and the observers give a member
constexpr auto round_pause = 20ms;

// The token itself must not go to an address that no certificate has proved. The proof is of no use at any
// other member than the addressee.
wire::Question::Proof proof_of(const std::string& token, const ServerId& addressee) {
    const auto digest = auth::digest_of(text::concat("report ", addressee.text(), " ", token));
    return {boost::endian::load_big_u64(digest.data()), boost::endian::load_big_u64(digest.data() + 8)};
}

}  // namespace

struct ReportExchange::Round {
    std::vector<Done> callers;
    std::vector<std::string> reports{};
    std::size_t open{1};  ///< questions, plus one for this member's own report
};

ReportExchange::ReportExchange(boost::asio::io_context& core, ServerId self, auth::LivePolicy auth,
                               OwnReport own_report)
    : clock_{core}, self_{std::move(self)}, auth_{std::move(auth)}, own_report_{std::move(own_report)} {}

void ReportExchange::open(raft_node::RaftLinks& links) {
    links_ = &links;
    links.serve_full_reports(
        [this](const std::function<void(const std::string&)>& send) {
            own_report_([send](const report::Report& report) { send(to_json(report)); });
        },
        std::bind_front(&ReportExchange::admits, this));
}

void ReportExchange::stop() {
    if (auto* links = std::exchange(links_, nullptr)) links->serve_full_reports({}, {});
}

// As on the RPC port: a member's certificate or token.
bool ReportExchange::admits(const transport::AskedQuestion& asked) const {
    const auto policy = auth_->get();
    return policy->mode != auth::Mode::enforce || asked.certified ||
           std::ranges::any_of(policy->credentials, [&](const auth::Credential& credential) {
               return credential.role == auth::Role::member &&
                      proof_of(credential.token, self_) == asked.question.proof;
           });
}

void ReportExchange::gather(std::vector<ServerId> others, Done done) {
    others_ = std::move(others);
    waiting_.push_back(std::move(done));
    if (!busy_) begin_round();
}

void ReportExchange::begin_round() {
    busy_ = !waiting_.empty();
    if (!busy_) return;
    const auto round = std::make_shared<Round>(Round{std::exchange(waiting_, {})});
    const auto token = first_token(auth_->get()->credentials, auth::Role::member);
    for (const auto& id : others_) {
        if (links_ == nullptr || !asked_.insert(id).second) continue;
        ++round->open;
        const auto answered = [this, round, id](const Result<std::string, ErrorText>& text) {
            asked_.erase(id);
            // The text goes into this member's response, so it must be that member's report and nothing else.
            take(round, text && json::View::parse(*text)["id"].string() == id.text() ? *text : "");
        };
        links_->ask_for_report(id, answered,
                               {true, token.empty() ? wire::Question::Proof{} : proof_of(token, id)});
    }
    own_report_([this, round](const report::Report& own) {
        round->reports.insert(round->reports.begin(), to_json(own));
        take(round, {});
    });
    clock_.after(round_limit, [this, round] { end_round(round); });
}

void ReportExchange::take(const std::shared_ptr<Round>& round, const std::string& report) {
    if (!report.empty()) round->reports.push_back(report);
    if (--round->open == 0) end_round(round);
}

void ReportExchange::end_round(const std::shared_ptr<Round>& round) {
    if (round->callers.empty()) return;
    const auto all = "[" + text::join(std::exchange(round->reports, {}), ",") + "]";
    for (const auto& done : std::exchange(round->callers, {})) done(all);
    clock_.after(round_pause, [this] { begin_round(); });
}

}  // namespace conductor::daemon
