#include "core/conductor/chain_log/chain_log.hpp"

#include <boost/asio/post.hpp>
#include <utility>

#include "core/conductor/chain_log/repeated_head.hpp"
#include "core/conductor/payload/transcode.hpp"

namespace conductor::chain_log {
namespace {

using JsonText = Result<std::string, ErrorText>;

control::CommitError as_commit_error(const raft_node::RequestError& error) {
    return {error.text, error.from_state_machine, error.outcome_unknown};
}

raft_node::RequestDone as_request(control::CommitDone done) {
    return [done = std::move(done)](const Result<void, raft_node::RequestError>& result) {
        if (result) return done({});
        done(as_commit_error(result.error()));
    };
}

JsonText json_of(const payload::Envelope& envelope) {
    return JsonText{boost::system::in_place_value, payload::envelope_to_json(envelope)};
}

JsonText json_of(const consensus::Entry& entry, const PayloadPosition& expected) {
    auto envelope = payload::payload_of_entry(entry.data);
    if (!envelope) return ErrorText{envelope.error().precise};
    if (envelope->hash != expected.hash)
        return ErrorText{"payload " + std::to_string(expected.number.value()) + " has another hash in the log"};
    envelope->unknown_keys = entry.extensions;
    return json_of(*envelope);
}

}  // namespace

ChainLog::ChainLog(boost::asio::io_context& core, const Options& options,
                   std::unique_ptr<storage::LogStore> store, raft_node::Links& links, const Events& events)
    : HeadState{events.head_moved},
      // NOLINTNEXTLINE(cppcoreguidelines-slicing): the loop gets only its own options and events
      NodeLoop{core, options, std::move(store), links, *this, events},
      undecodable_{events.undecodable},
      executor_{core.get_executor()} {}

std::optional<control::CommitError> ChainLog::refusal(const payload::Envelope& envelope) const {
    const auto error = check_proposal(envelope.ssz.size() + envelope.unknown_keys.size());
    return error ? std::optional{as_commit_error(*error)} : std::nullopt;
}

void ChainLog::append(const payload::Envelope& envelope, control::CommitDone done) {
    if (const auto error = refusal(envelope)) return done(*error);
    const auto reply = as_request(std::move(done));
    // op-node repeats a commit that timed out. A second entry would time out too, and so would halt the chain.
    if (repeats_head(envelope, *this, applied_index(), raft()) &&
        whole_head().value_or(envelope).unknown_keys == envelope.unknown_keys)
        return read_index([reply](const auto& term) { term ? reply({}) : reply(term.error()); });
    if (!join_proposal(envelope.ssz, reply)) propose(envelope.ssz, reply, envelope.unknown_keys);
}

void ChainLog::commit_compared(const payload::Envelope& envelope, control::CommitDone done) {
    boost::asio::post(executor_, [this, envelope, done = std::move(done)] {
        if (!control::may_supersede({envelope.number, envelope.hash}, logged_chain()))
            return done(control::CommitError{control::conflict_error});
        append(envelope, done);
    });
}

void ChainLog::reset_head(const payload::Envelope& envelope, control::CommitDone done) {
    propose(payload::reset_entry(envelope), as_request(std::move(done)), envelope.unknown_keys);
}

Result<void, ErrorText> ChainLog::apply(LogIndex index, const Bytes& command) {
    auto applied = HeadState::apply(index, command);
    if (!applied) undecodable_(applied.error().text);
    return applied;
}

// The lease saves a failover up to two round trips. It is proof enough here, because no block is acknowledged
// on it: a sequencer that is started on an old head cannot commit.
void ChainLog::confirm(std::function<void(Result<ConfirmedHead, raft_node::RequestError>)> done) {
    if (holds_lease() && applied_index() >= raft().commit_index())
        return done(ConfirmedHead{raft().term(), head_position(), oldest_ancestor()});
    read_index([this, done = std::move(done)](const Result<Term, raft_node::RequestError>& term) {
        if (!term) return done(term.error());
        done(ConfirmedHead{*term, head_position(), oldest_ancestor()});
    });
}

control::StoredChain ChainLog::logged_chain() const {
    return started() ? HeadState::logged_chain(applied_index()) : control::StoredChain{};
}

std::optional<PayloadPosition> ChainLog::former_head(BlockNumber number) const {
    return started() ? HeadState::former_head(number) : std::nullopt;
}

std::optional<PayloadPosition> ChainLog::block_awaiting_leader(BlockNumber number) const {
    return started() && is_running() && leader().id.empty() ? unapplied_block(applied_index(), number)
                                                            : std::nullopt;
}

bool ChainLog::has_postable_blocks() const {
    return started() && (head_position() || (leader().id.empty() && logged_chain().head));
}

std::optional<BlockHash> ChainLog::postable_hash(BlockNumber number) const {
    if (const auto unapplied = block_awaiting_leader(number)) return unapplied->hash;
    const auto oldest = started() ? oldest_ancestor() : std::nullopt;
    return oldest && *oldest <= number ? applied_chain().hash_at(number) : std::nullopt;
}

std::optional<PayloadPosition> ChainLog::entry_of_head() const {
    const auto& head = head_position();
    const auto entry = head ? former_head(head->number) : std::nullopt;
    return entry && entry->hash == head->hash ? entry : std::nullopt;
}

std::optional<payload::Envelope> ChainLog::whole_head() const {
    const auto place = entry_of_head();
    const auto* entry = place ? cached(place->index) : nullptr;
    auto whole = entry != nullptr ? head().head() : std::nullopt;
    if (whole) whole->unknown_keys = entry->extensions;
    return whole;
}

// Only an entry has the unknown keys. The state stands in for the head's entry if that is missing or
// unreadable.
void ChainLog::payload_json(BlockNumber number, std::function<void(JsonText)> done) {
    auto at = block_awaiting_leader(number);
    const bool is_head = !at && head_position() && head_position()->number == number;
    const auto whole = is_head ? whole_head() : std::nullopt;
    const auto in_memory = whole || !is_head ? whole : head().head();
    if (!at && !whole && is_running()) at = is_head ? entry_of_head() : former_head(number);
    if (!at && !in_memory)
        return done(ErrorText{"payload " + std::to_string(number.value()) + " is not in the log"});

    run_on_disk([this, in_memory, at,
                 done = std::move(done)](storage::LogStore& store) -> raft_node::DiskWorker::Completion {
        if (!at) return std::bind_front(done, json_of(*in_memory));
        const auto entry = store.read(at->index);
        if (entry) return std::bind_front(done, json_of(*entry, *at));
        return [this, at, done, error = entry.error(),
                json = in_memory ? json_of(*in_memory) : ErrorText{entry.error().text}] {
            if (error.code == storage::StoreErrc::corrupt_record) report_unreadable(at->index, error);
            done(json);
        };
    });
}

control::LeaderView ChainLog::leader() const {
    const auto known = NodeLoop::leader();
    return {known.id, known.address};
}

control::MembershipView ChainLog::membership() const {
    auto latest = members();
    return {std::move(latest.servers), latest.index, latest.index != LogIndex{}};
}

}  // namespace conductor::chain_log
