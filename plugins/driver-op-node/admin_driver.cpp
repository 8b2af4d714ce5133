#include "plugins/driver-op-node/admin_driver.hpp"

#include <charconv>

#include "plugins/driver-op-node/envelope.hpp"
#include "plugins/driver-op-node/partial_call.hpp"
#include "plugins/driver-op-node/transaction_source.hpp"

namespace admin {

using conductor::Answer;
using conductor::Failure;
using conductor::Hash;
using conductor::Outcome;

namespace {

constexpr std::int64_t http_too_large = 413;
constexpr std::chrono::seconds origin_comparison_pause{30};
// For a question that only prepares a call. A slow node must still have time for that call.
constexpr std::chrono::milliseconds identity_wait{500};
constexpr std::chrono::seconds first_status_wait{2};

SyncStatus with_head(SyncStatus status) {
    if (!status.has_head())
        throw Failure(CONDUCTOR_REMOTE_ERROR, "the consensus node has no head while it starts or resets");
    return status;
}

bool says_method_not_found(const Answer& answer) {
    auto why = answer.why();
    for (char& c : why)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return why.contains("method not found");
}

}  // namespace

std::string quantity(std::uint64_t number) {
    char digits[16];
    return "0x" + std::string{digits, std::to_chars(digits, digits + sizeof digits, number, 16).ptr};
}

Failure failure_at(const std::string& method, const std::string& endpoint, const Failure& cause) {
    return {cause.status, method + " at endpoint \"" + endpoint + "\": " + cause.what()};
}

bool parse_hash(const std::string& text, std::uint8_t* out) {
    const auto hash = conductor::hash_from_hex(text);
    if (hash) std::memcpy(out, hash->data(), hash->size());
    return hash.has_value();
}

[[noreturn]] void fail(const Answer& answer, const char* method) {
    const auto why = answer.why();
    if (answer.status != CONDUCTOR_REMOTE_ERROR) throw Failure(answer.status, why);
    if (answer.code() == method_not_found && std::string_view{method}.substr(0, 6) == "admin_")
        throw Failure(
            CONDUCTOR_BAD_CONFIG,
            why +
                "; restart the consensus node with --rpc.enable-admin (kona-node also needs --mode sequencer)");
    if (why.contains("sequencer is not enabled"))
        throw Failure(CONDUCTOR_BAD_CONFIG, why + "; enable sequencer.enabled on the consensus node");
    if (answer.http() == 403 && why.contains("invalid host"))
        throw Failure(CONDUCTOR_BAD_CONFIG, why +
                                                "; add the host name of the endpoint's URL to --http.vhosts of "
                                                "op-geth (--authrpc.vhosts for the engine port)");
    if (answer.http() == 401 || answer.http() == 403)
        throw Failure(CONDUCTOR_BAD_CONFIG, why + "; check the credentials of the endpoint");
    throw Failure(CONDUCTOR_REMOTE_ERROR, why);
}

Answer Driver::ask(const conductor_call& call, const char* method, std::string_view params) {
    auto answer = host_.call(call, node_, method, params);
    if (answer.status == CONDUCTOR_UNREACHABLE) {
        may_be_replaced_ = true;
        start_.node_is_down();
    }
    return answer;
}

Program Driver::identify(const conductor_call& call) {
    const auto self = ask(call, "opp2p_self");
    if (self.ok() || self.status == CONDUCTOR_REMOTE_ERROR) may_be_replaced_ = false;
    auto last = program_.load();
    const auto found = program_of(self, last);
    program_.compare_exchange_strong(last, found);  // another thread may have had a newer answer
    return program_;
}

conductor::NodeTraits Driver::node_traits(const conductor_call& call) {
    const auto found = identify(call);
    if (found == Program::silent)
        throw Failure(CONDUCTOR_UNREACHABLE, "the consensus node has not responded yet");
    return traits_of(found);
}

bool Driver::is_in_first_reset(const conductor_call& call) try {
    if (may_be_replaced_) identify(PartialCall{host_, call, 4, identity_wait});
    if (program_ != Program::base) return false;
    (void)sync_status(
        PartialCall{host_, call, 4, start_.is_known_to_run() ? short_status_wait : first_status_wait});
    return start_.is_starting();
} catch (const Failure&) {
    return false;  // its status needs L1, and its sequencer does not
}

void Driver::spare_first_reset(const conductor_call& call) {
    if (is_in_first_reset(call))
        throw Failure(CONDUCTOR_REMOTE_ERROR, node_name() + " has not finished its first reset");
}

void Driver::explain_first_reset() const {
    if (program_ == Program::base && start_.is_starting())
        throw Failure(
            CONDUCTOR_BAD_CONFIG,
            node_name() +
                " has not finished its first reset, in which it reads every block down to the safe head; "
                "wait, because a restart begins it again. If it never ends, check the node's L1 "
                "endpoint, and whether its execution client is still syncing");
}

// A node that has restarted as an active sequencer shows that by its first commit.
bool Driver::active(const conductor_call& call) {
    if (is_in_first_reset(call)) return false;
    const auto answer = ask(call, "admin_sequencerActive");
    if (!answer.ok()) fail(answer, "admin_sequencerActive");
    return answer.boolean();
}

bool Driver::conductor_enabled(const conductor_call& call) {
    spare_first_reset(call);
    const auto answer = ask(call, "admin_conductorEnabled");
    if (answer.ok()) return answer.boolean();
    if (answer.status == CONDUCTOR_REMOTE_ERROR &&
        (answer.code() == method_not_found || says_method_not_found(answer)))
        throw Failure(CONDUCTOR_UNSUPPORTED, answer.why());
    fail(answer, "admin_conductorEnabled");
}

conductor_block Driver::engine_head(const conductor_call& call) try {
    const auto answer = block(call, "latest");
    if (answer.kind() == CONDUCTOR_JSON_NULL)
        throw Failure(CONDUCTOR_REMOTE_ERROR, "the execution engine knows no latest block");
    const auto newest = read_block(answer);
    evidence_.engine_seen(now(), newest.number);
    return newest;
} catch (const Failure& failure) {
    if (failure.status != CONDUCTOR_TIMED_OUT && failure.status != CONDUCTOR_CANCELLED)
        evidence_.engine_seen(now(), {});
    throw;
}

// Blocks that only the engine has are of no use to a sequencer. They are left out, so that the host posts them
// as to any node that is behind. Blocks that L1 has dropped must not be posted; reorganisation() reports those.
// If op-node has an old block in its queue, it keeps leading its engine back to blocks that it has replaced.
conductor_block Driver::unsafe_head(const conductor_call& call) {
    const auto newest = engine_head(call);
    try {
        // A slow status must not delay every start. reorganisation() asks the same question without this limit,
        // and if that answer matters here, the next call waits for it.
        const PartialCall half{host_, call, 2};
        const PartialCall brief{host_, call, 2, short_status_wait};
        const auto status = with_head(sync_status(trails_ ? half : brief));
        const auto blocks = fate_of(half, newest, status);
        const bool beside =
            blocks == Blocks::replaced && block_by_hash(half, status.unsafe).kind() == CONDUCTOR_JSON_OBJECT;
        const std::scoped_lock lock{mutex_};
        beside_engine_ = beside ? std::optional{status.unsafe} : std::nullopt;
        return beside || (blocks == Blocks::kept && status.unsafe.number < newest.number) ? status.unsafe
                                                                                          : newest;
    } catch (const Failure&) {
        return newest;  // the other members must still learn which blocks this engine has published
    }
}

std::optional<conductor_block> Driver::head_beside_engine() const {
    const std::scoped_lock lock{mutex_};
    return beside_engine_;
}

conductor_block Driver::block_at(const conductor_call& call, std::uint64_t number) {
    return read_block(existing_block(call, number));
}

Outcome Driver::post_payload(const conductor_call& call, std::string_view envelope) {
    std::string params;
    params.reserve(envelope.size() + 2);
    params.append("[").append(envelope).append("]");
    const auto answer = ask(call, "admin_postUnsafePayload", params);
    if (answer.ok()) return Outcome::done;
    const auto why = answer.why();
    if (answer.http() == http_too_large)
        throw Failure(CONDUCTOR_REFUSED,
                      why + "; the payload is above the node's limit (op-node: 5 MiB, kona-node: 10 MiB)");
    if (why.contains("payload has bad block hash") || answer.code() == invalid_params)
        throw Failure(CONDUCTOR_REFUSED, why);
    fail(answer, "admin_postUnsafePayload");
}

std::string Driver::payload_at(const conductor_call& call, std::uint64_t number) {
    const auto beside = head_beside_engine();
    const auto found =
        beside && beside->number == number ? block_by_hash(call, *beside) : existing_block(call, number);
    auto endpoints = host_.strings("execution_fallback");
    endpoints.insert(endpoints.begin(), execution_);
    return envelope_of(found, fetch_transactions(host_, call, endpoints, found));
}

void Driver::override_conductor(const conductor_call& call) {
    const auto answer = ask(call, "admin_overrideLeader");
    if (!answer.ok() && answer.code() == method_not_found)
        throw Failure(CONDUCTOR_BAD_CONFIG,
                      answer.why() +
                          "; some nodes lack it, such as opBNB's and Hemi's, so use conductorctl recover "
                          "there. Any other node needs rpc.enable-admin");
    if (!answer.ok()) fail(answer, "admin_overrideLeader");
}

std::string Driver::node_status(const conductor_call& call) {
    const auto answer = ask(call, "optimism_syncStatus");
    if (!answer.ok()) fail(answer, "optimism_syncStatus");
    return answer.raw();
}

conductor_reorganisation Driver::reorganisation(const conductor_call& call, const conductor_block& newest) {
    const auto status = sync_status(call);
    explain_first_reset();
    return evidence_in(call, newest, status);
}

conductor_reorganisation Driver::evidence_in(const conductor_call& call, const conductor_block& newest,
                                             const SyncStatus& status) {
    conductor_reorganisation found{};
    const auto before = judged_head_.exchange(with_head(status).unsafe.number);
    if (status.unsafe.number < before || now() >= next_comparison_.load()) compare_origins(call, status);
    const auto blocks = fate_of(call, newest, status);
    if (blocks == Blocks::dropped) found.head = status.unsafe;
    // A node that moves on has dropped nothing, so the log is not read for it.
    const bool stands = before >= status.unsafe.number;
    if (stands && hash_of(status.unsafe) == hash_of(newest) && has_dropped_stored(call, status))
        found.head = newest;
    // A head that falls onto a derived block tells the host that the later ones were replaced. That is not so
    // while the engine still has them.
    const bool trails =
        status.safe.number == newest.number && evidence_.engine_head() > newest.number && !head_beside_engine();
    if (blocks == Blocks::replaced || (status.safe.number <= newest.number && !trails))
        found.settled = status.safe;
    return found;
}

// Another team's chain may write its first transaction in another form. A misread origin would hide every
// reorganisation, or invent one.
void Driver::compare_origins(const conductor_call& call, const SyncStatus& status) try {
    if (!status.origin || status.unsafe.number == 0) return;
    next_comparison_ = now() + origin_comparison_pause;
    const auto read = origin_of(PartialCall{host_, call, 2, short_status_wait}, status.unsafe);
    if (!read) return;
    const bool differ = read->id != *status.origin;
    if (evidence_.origins_differ(differ) && differ)
        host_.log(CONDUCTOR_LOG_WARN,
                  "a block names another L1 origin than the node reports, so neither counts as evidence of a "
                  "reorganisation",
                  {{"number", std::to_string(status.unsafe.number)},
                   {"read", std::to_string(read->id.number) + ":" + conductor::hash_to_hex(read->id.hash)},
                   {"reported",
                    std::to_string(status.origin->number) + ":" + conductor::hash_to_hex(status.origin->hash)},
                   {"event", "origin_differs"}});
} catch (const Failure& failure) {
    host_.log(CONDUCTOR_LOG_DEBUG, "failed to read the origin of the head", {{"err", failure.what()}});
}

SyncStatus Driver::sync_status(const conductor_call& call) {
    const auto asked = now();
    const auto engine = evidence_.engine_head();
    const auto answer = ask(call, "optimism_syncStatus");
    if (!answer.ok() && answer.code() == method_not_found) throw Failure(CONDUCTOR_UNSUPPORTED, answer.why());
    if (!answer.ok()) fail(answer, "optimism_syncStatus");
    auto status = read_sync_status(answer);
    evidence_.status_seen(asked, now(), status);
    if (start_.status_seen(now(), status)) may_be_replaced_ = true;  // a quick restart refuses no connection
    trails_ = status.has_head() && status.unsafe.number < engine;
    return status;
}

// After a reorganisation of L1 the consensus node goes back to an ancestor, and the engine keeps its head until
// it gets a block of the new branch.
Driver::Blocks Driver::fate_of(const conductor_call& call, const conductor_block& newest,
                               const SyncStatus& status) {
    const auto& own = status.unsafe;
    if (own.number >= newest.number) {
        const bool follows = hash_of(own) == hash_of(newest) || parent_of(own) == hash_of(newest);
        return !follows && is_replaced(call, newest, status.safe) ? Blocks::replaced : Blocks::kept;
    }
    const auto next = own.number + 1 == newest.number ? newest : block_at(call, own.number + 1);
    if (parent_of(next) == hash_of(own))
        return evidence_.overrules(status, next, origin_of(call, next)) ? Blocks::dropped : Blocks::kept;
    if (is_replaced(call, newest, status.safe)) return Blocks::replaced;
    throw Failure(CONDUCTOR_REMOTE_ERROR, "the consensus node's head " + std::to_string(own.number) +
                                              " is not on the chain of the execution engine");
}

// If the engine does not reach up to the safe head, the log stands in for it.
bool Driver::is_replaced(const conductor_call& call, const conductor_block& newest,
                         const conductor_block& safe) try {
    if (safe.number == 0) return false;
    if (safe.number > newest.number)
        return stored_.hash_at(call, safe.number).value_or(hash_of(safe)) != hash_of(safe);
    return hash_of(safe.number == newest.number ? newest : block_at(call, safe.number)) != hash_of(safe);
} catch (const Failure&) {
    return false;
}

// Other engines go back at once, and then only the log still has the dropped blocks.
bool Driver::has_dropped_stored(const conductor_call& call, const SyncStatus& status) try {
    const auto next = stored_.block_at(call, status.unsafe.number + 1);
    if (!next || !next->origin || parent_of(next->header) != hash_of(status.unsafe)) return false;
    const auto left = evidence_.left_with_engine();
    return evidence_.overrules(status, next->header, next->origin, left && stored_.has(call, *left));
} catch (const Failure&) {
    return false;
}

// An engine port refuses this method. A silence is no refusal, and must not hide an origin that L1 still has.
std::optional<L1Block> Driver::origin_of(const conductor_call& call, const conductor_block& block) const {
    constexpr const char* method = "eth_getRawTransactionByBlockHashAndIndex";
    const auto answer =
        ask_engine(call, method, "[\"" + conductor::hash_to_hex(hash_of(block)) + R"(","0x0"])");
    if (!answer.ok() && answer.status != CONDUCTOR_REMOTE_ERROR) fail(answer, method);
    return answer.ok() && answer.kind() == CONDUCTOR_JSON_STRING ? read_origin(answer.string()) : std::nullopt;
}

conductor_block Driver::own_head(const conductor_call& call) {
    const auto newest = engine_head(call);
    try {
        const auto own = with_head(sync_status(call)).unsafe;
        if (hash_of(own) == hash_of(own.number < newest.number ? block_at(call, own.number) : newest))
            return own;
    } catch (const Failure& failure) {
        if (failure.status != CONDUCTOR_UNSUPPORTED) throw;
        return newest;
    }
    throw Failure(CONDUCTOR_REMOTE_ERROR, "the consensus node and the execution engine differ on the head");
}

Outcome Driver::compare_and_start(const conductor_call& call, const std::optional<Hash>& head, bool with_hash,
                                  bool may_switch) {
    if (active(call)) return Outcome::already;
    const auto own = own_head(call);
    const auto actual = hash_of(own);
    if (head && *head != actual)
        throw Failure(CONDUCTOR_REMOTE_ERROR,
                      "block hash does not match: head " + conductor::hash_to_hex(actual) + ":" +
                          std::to_string(own.number) + ", received " + conductor::hash_to_hex(*head));
    const auto send = [&](bool hash) {
        return ask(call, "admin_startSequencer", hash ? "[\"" + conductor::hash_to_hex(actual) + "\"]" : "[]");
    };
    auto answer = send(with_hash);
    // The node may have been replaced by another version since the last start.
    if (may_switch && !answer.ok() && answer.code() == invalid_params) answer = send(!with_hash);
    if (answer.ok()) return Outcome::done;
    if (answer.why().contains("sequencer already running")) return Outcome::already;
    fail(answer, "admin_startSequencer");
}

Hash Driver::reported_head(const Answer& answer) {
    Hash head{};
    if (answer.kind() != CONDUCTOR_JSON_STRING || !parse_hash(answer.string(), head.data())) return {};
    return head;
}

Answer Driver::block(const conductor_call& call, const std::string& which) const try {
    auto answer = ask_engine(call, "eth_getBlockByNumber", "[\"" + which + "\",false]");
    if (!answer.ok()) fail(answer, "eth_getBlockByNumber");
    return answer;
} catch (const Failure& failure) {
    throw failure_at("eth_getBlockByNumber", execution_, failure);
}

Answer Driver::block_by_hash(const conductor_call& call, const conductor_block& block) const {
    auto answer =
        ask_engine(call, "eth_getBlockByHash", "[\"" + conductor::hash_to_hex(hash_of(block)) + "\",false]");
    if (!answer.ok()) fail(answer, "eth_getBlockByHash");
    return answer;
}

Answer Driver::existing_block(const conductor_call& call, std::uint64_t number) const {
    auto answer = block(call, quantity(number));
    if (answer.kind() == CONDUCTOR_JSON_NULL)
        throw Failure(CONDUCTOR_NOT_FOUND, "the execution engine has no block " + std::to_string(number));
    if (answer.natural("/number") != number)
        throw Failure(CONDUCTOR_REMOTE_ERROR, "asked for block " + std::to_string(number) + ", got " +
                                                  std::to_string(answer.natural("/number")));
    return answer;
}

}  // namespace admin
