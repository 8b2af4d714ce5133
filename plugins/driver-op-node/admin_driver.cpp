#include "plugins/driver-op-node/admin_driver.hpp"

#include <poll.h>

#include <cerrno>
#include <charconv>

#include "plugins/driver-op-node/envelope.hpp"
#include "plugins/driver-op-node/transaction_source.hpp"

namespace admin {

using conductor::Answer;
using conductor::Failure;
using conductor::Hash;
using conductor::Outcome;

namespace {

constexpr std::int64_t http_too_large = 413;
constexpr int insertion_ms = 50;  // from the engine's insertion of a block until op-node's status shows it

conductor_block to_block(const conductor::Json& json) {
    conductor_block block{};
    if (!parse_hash(json.string("/hash"), block.hash) || !parse_hash(json.string("/parentHash"), block.parent))
        throw Failure(CONDUCTOR_REMOTE_ERROR, "the block's hash or parentHash is not a hash");
    block.number = json.natural("/number");
    block.timestamp_s = json.natural("/timestamp");
    return block;
}

bool same(const conductor_block& one, const conductor_block& other) {
    return std::memcmp(one.hash, other.hash, sizeof one.hash) == 0;
}

void await_insertion(const conductor_call& call) {
    pollfd cancelled{call.cancel_fd, POLLIN, 0};
    int ready = ::poll(&cancelled, 1, insertion_ms);
    while (ready < 0 && errno == EINTR) ready = ::poll(&cancelled, 1, insertion_ms);
    if (ready != 0) throw Failure(CONDUCTOR_CANCELLED, "cancelled before the node's head was confirmed");
}

bool says_method_not_found(const Answer& answer) {
    auto why = answer.why();
    for (char& c : why)
        if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
    return contains(why, "method not found");
}

}  // namespace

bool contains(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
}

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
            why + "; enable rpc.enable-admin on the consensus node (kona-node also needs --mode sequencer)");
    if (contains(why, "sequencer is not enabled"))
        throw Failure(CONDUCTOR_BAD_CONFIG, why + "; enable sequencer.enabled on the consensus node");
    if (answer.http() == 403 && contains(why, "invalid host"))
        throw Failure(CONDUCTOR_BAD_CONFIG, why +
                                                "; add the host name of the endpoint's URL to --http.vhosts of "
                                                "op-geth (--authrpc.vhosts for the engine port)");
    if (answer.http() == 401 || answer.http() == 403)
        throw Failure(CONDUCTOR_BAD_CONFIG, why + "; check the credentials of the endpoint");
    throw Failure(CONDUCTOR_REMOTE_ERROR, why);
}

bool Driver::active(const conductor_call& call) {
    const auto answer = ask(call, "admin_sequencerActive");
    if (!answer.ok()) fail(answer, "admin_sequencerActive");
    return answer.boolean();
}

bool Driver::conductor_enabled(const conductor_call& call) {
    const auto answer = ask(call, "admin_conductorEnabled");
    if (answer.ok()) return answer.boolean();
    if (answer.status == CONDUCTOR_REMOTE_ERROR &&
        (answer.code() == method_not_found || says_method_not_found(answer)))
        throw Failure(CONDUCTOR_UNSUPPORTED, answer.why());
    fail(answer, "admin_conductorEnabled");
}

conductor_block Driver::unsafe_head(const conductor_call& call) {
    const auto answer = block(call, "latest");
    if (answer.kind() == CONDUCTOR_JSON_NULL)
        throw Failure(CONDUCTOR_REMOTE_ERROR, "the execution engine knows no latest block");
    return to_block(answer);
}

conductor_block Driver::block_at(const conductor_call& call, std::uint64_t number) {
    return to_block(existing_block(call, number));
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
    if (contains(why, "payload has bad block hash") || answer.code() == invalid_params)
        throw Failure(CONDUCTOR_REFUSED, why);
    fail(answer, "admin_postUnsafePayload");
}

std::string Driver::payload_at(const conductor_call& call, std::uint64_t number) {
    const auto found = existing_block(call, number);
    auto endpoints = host_.strings("execution_fallback");
    endpoints.insert(endpoints.begin(), execution_);
    return envelope_of(found, fetch_transactions(host_, call, endpoints, found));
}

void Driver::override_conductor(const conductor_call& call) {
    const auto answer = ask(call, "admin_overrideLeader");
    if (!answer.ok()) fail(answer, "admin_overrideLeader");
}

std::string Driver::node_status(const conductor_call& call) {
    const auto answer = ask(call, "optimism_syncStatus");
    if (!answer.ok()) fail(answer, "optimism_syncStatus");
    return answer.raw();
}

conductor_reorganisation Driver::reorganisation(const conductor_call& call, const conductor_block& newest) {
    const auto [unsafe, safe] = heads(call);
    conductor_reorganisation found{};
    if (has_dropped(call, newest, unsafe)) found.head = unsafe;
    if (safe.number <= newest.number) found.settled = safe;
    return found;
}

Driver::Heads Driver::heads(const conductor_call& call) {
    const auto answer = ask(call, "optimism_syncStatus");
    if (!answer.ok() && answer.code() == method_not_found) throw Failure(CONDUCTOR_UNSUPPORTED, answer.why());
    if (!answer.ok()) fail(answer, "optimism_syncStatus");
    const Heads found{to_block(answer.at("/unsafe_l2")), to_block(answer.at("/safe_l2"))};
    if (same(found.unsafe, {}))
        throw Failure(CONDUCTOR_REMOTE_ERROR, "the consensus node has no head while it starts or resets");
    origin_.observe(answer);
    return found;
}

// After a reorganisation of L1 the consensus node goes back to an ancestor, and the engine keeps its head until
// it gets a block of the new branch. A node that has lost blocks shows the same head in both. Each insertion
// also puts the engine ahead for a moment, so only a difference that lasts counts.
bool Driver::has_dropped(const conductor_call& call, const conductor_block& newest,
                         const conductor_block& unsafe) {
    if (unsafe.number >= newest.number) return false;
    await_insertion(call);
    if (!same(heads(call).unsafe, unsafe) || !same(unsafe_head(call), newest)) return false;
    if (!same(block_at(call, unsafe.number), unsafe))
        throw Failure(CONDUCTOR_REMOTE_ERROR, "the consensus node's head " + std::to_string(unsafe.number) +
                                                  " is not on the chain of the execution engine");
    return true;
}

conductor_block Driver::own_head(const conductor_call& call) {
    const auto newest = unsafe_head(call);
    try {
        const auto unsafe = heads(call).unsafe;
        if (same(unsafe, newest) || has_dropped(call, newest, unsafe)) return unsafe;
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
    Hash actual{};
    std::memcpy(actual.data(), own.hash, actual.size());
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
    if (contains(answer.why(), "sequencer already running")) return Outcome::already;
    fail(answer, "admin_startSequencer");
}

Hash Driver::reported_head(const Answer& answer) {
    Hash head{};
    if (answer.kind() != CONDUCTOR_JSON_STRING || !parse_hash(answer.string(), head.data())) return {};
    return head;
}

Answer Driver::block(const conductor_call& call, const std::string& which) const try {
    auto answer = host_.call(call, execution_, "eth_getBlockByNumber", "[\"" + which + "\",false]");
    if (!answer.ok()) fail(answer, "eth_getBlockByNumber");
    return answer;
} catch (const Failure& failure) {
    throw failure_at("eth_getBlockByNumber", execution_, failure);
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
