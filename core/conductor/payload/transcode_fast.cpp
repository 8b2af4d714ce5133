// The fast decoder: one in-place pass of RapidJSON over the request body. It gives up on anything that op-node
// would not send, and the exact decoder takes over. It therefore needs no error texts, no case-insensitive keys
// and no withdrawals. It only notes where an unknown key stands, and copies its text afterwards.
//
// In-place parsing overwrites each closing quote with a zero. Every handler restores the quote, so the exact
// decoder sees the original body. A body with a backslash is not parsed at all.
#include <rapidjson/reader.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <span>
#include <vector>

#include "core/conductor/payload/draft.hpp"
#include "core/conductor/payload/hex_kernel.hpp"
#include "core/conductor/payload/scalar.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "core/conductor/payload/unknown_keys.hpp"
#include "core/lib/base/check.hpp"
#include "core/lib/base/json_buffer.hpp"
#include "core/lib/base/json_scan.hpp"

namespace conductor::payload {
namespace {

// The offset of the transaction data in the buffer. The largest possible header fits before it and is written
// last, so no data moves, in any order of keys.
constexpr std::size_t headroom =
    layout::withdrawals_root + 32 + layout::max_extra_data + 4 * layout::max_transactions;

// Below this a copy costs less than keeping a pooled buffer busy.
constexpr std::size_t small_payload = 64U << 10U;

constexpr std::string_view commit_method = "conductor_commitUnsafePayload";

// For unknown keys. Beyond these limits the exact decoder takes over.
constexpr std::size_t most_unknown_keys = 64;
constexpr std::size_t deepest_unknown_value = 64;

struct UnknownKey {
    std::string_view quoted;
    bool of_payload{false};
};

/// Handles RapidJSON's events according to the position in the call. Returning false ends the parse.
class CallHandler : public rapidjson::BaseReaderHandler<rapidjson::UTF8<>, CallHandler> {
public:
    explicit CallHandler(std::uint8_t* bodies) noexcept : bodies_{bodies} {}

    bool StartObject() {
        switch (where_) {
            case Where::outside:
                return enter(Where::frame);
            case Where::params:
                return envelopes_++ == 0 && enter(Where::envelope);
            case Where::envelope:
                return payload_awaited_ && enter(Where::payload);
            case Where::unknown:
                return ++unknown_depth_ <= deepest_unknown_value;
            default:
                return false;
        }
    }
    bool EndObject(rapidjson::SizeType) {
        switch (where_) {
            case Where::frame:
                return enter(Where::done);
            case Where::envelope:
                return enter(Where::params);
            case Where::payload:
                return enter(Where::envelope);
            case Where::unknown:
                return leave_unknown_container();
            default:
                return false;
        }
    }
    bool StartArray() {
        if (where_ == Where::unknown) return ++unknown_depth_ <= deepest_unknown_value;
        if (where_ == Where::frame && frame_key_ == FrameKey::params) return enter(Where::params);
        if (where_ != Where::payload) return false;
        if (payload_key_ == key::transactions) return enter(Where::transactions);
        return payload_key_ == key::withdrawals && enter(Where::withdrawals);
    }
    bool EndArray(rapidjson::SizeType) {
        if (where_ == Where::unknown) return leave_unknown_container();
        if (where_ == Where::params) return enter(Where::frame);
        return enter(Where::payload);
    }
    bool Key(const char* text, rapidjson::SizeType size, bool) {
        restore_quote(text, size);
        const std::string_view name{text, size};
        switch (where_) {
            case Where::frame:
                return frame_key(name);
            case Where::envelope:
                return envelope_key(name);
            case Where::payload:
                return payload_key(name);
            default:
                return where_ == Where::unknown;
        }
    }
    bool String(const char* text, rapidjson::SizeType size, bool) {
        restore_quote(text, size);
        switch (where_) {
            case Where::transactions:
                return transaction(text, size);
            case Where::payload:
                return scalar(text, size);
            case Where::envelope:
                return !payload_awaited_ && data(text, size, draft_.at(root_key));
            case Where::frame:
                return frame_string({text, size});
            default:
                return Default();
        }
    }
    // RapidJSON's text for a number is unusable in place, so value_after() finds it later.
    bool RawNumber(const char*, rapidjson::SizeType, bool) {
        return where_ == Where::frame ? frame_key_ == FrameKey::id : Default();
    }
    // All other values are allowed only under an unknown key.
    bool Default() {
        if (where_ != Where::unknown) return false;
        return unknown_depth_ > 0 || enter(unknown_.back().of_payload ? Where::payload : Where::envelope);
    }

    /// Whether the input was exactly one regular call.
    [[nodiscard]] bool complete() const noexcept;
    [[nodiscard]] const char* id_key_end() const noexcept { return id_key_end_; }
    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }
    [[nodiscard]] const std::vector<UnknownKey>& unknown() const noexcept { return unknown_; }
    /// Writes the header and the offset table before the transactions. Returns the start of the SSZ.
    std::uint8_t* finish() noexcept;

private:
    enum class Where : std::uint8_t {
        outside,
        frame,
        params,
        envelope,
        payload,
        transactions,
        withdrawals,
        unknown,
        done
    };
    enum class FrameKey : std::uint8_t { jsonrpc, id, method, params };

    bool enter(Where where) noexcept {
        where_ = where;
        return true;
    }
    static void restore_quote(const char* text, rapidjson::SizeType size) noexcept {
        const_cast<char*>(text)[size] = '"';  // in-situ: the text is our mutable buffer
    }

    bool frame_key(std::string_view name) noexcept {
        constexpr std::array<std::string_view, 4> names{"jsonrpc", "id", "method", "params"};
        const auto found = std::ranges::find(names, name);
        if (found == names.end()) return false;
        const auto index = static_cast<std::size_t>(found - names.begin());
        if (frame_seen_[index]) return false;
        frame_seen_.set(index);
        frame_key_ = static_cast<FrameKey>(index);
        if (frame_key_ == FrameKey::id) id_key_end_ = name.data() + name.size() + 1;
        return true;
    }
    bool frame_string(std::string_view text) const noexcept {
        switch (frame_key_) {
            case FrameKey::jsonrpc:
                return text == "2.0";
            case FrameKey::method:
                return text == commit_method;
            case FrameKey::id:
                return true;
            case FrameKey::params:
                break;
        }
        return false;
    }
    // Go takes a known key in any letter case, so such a key is not unknown.
    bool unknown_key(std::string_view name) {
        const std::string_view quoted{name.data() - 1, name.size() + 2};
        const auto matches = [quoted](std::string_view known) { return json::key_matches(quoted, known); };
        const bool of_payload = where_ == Where::payload;
        const bool known = of_payload ? std::ranges::any_of(payload_keys, matches, &payload::Key::name)
                                      : matches("executionPayload") || matches(root_key.name);
        if (known || unknown_.size() == most_unknown_keys) return false;
        unknown_.push_back({quoted, of_payload});
        return enter(Where::unknown);
    }
    bool leave_unknown_container() {
        --unknown_depth_;
        return Default();
    }
    bool envelope_key(std::string_view name) {
        payload_awaited_ = name == "executionPayload";
        if (!payload_awaited_ && name != root_key.name) return unknown_key(name);
        auto& seen = payload_awaited_ ? payload_seen_ : draft_.root_present;
        if (seen) return false;
        seen = true;
        return true;
    }
    bool payload_key(std::string_view name) {
        // Nodes send the keys in the order of the table.
        const auto at = next_key_ < payload_keys.size() && payload_keys[next_key_].name == name
                            ? payload_keys.begin() + static_cast<std::ptrdiff_t>(next_key_)
                            : std::ranges::find(payload_keys, name, &payload::Key::name);
        if (at == payload_keys.end()) return unknown_key(name);
        payload_key_ = static_cast<std::size_t>(at - payload_keys.begin());
        if (draft_.present[payload_key_]) return false;
        draft_.present.set(payload_key_);
        next_key_ = payload_key_ + 1;
        return true;
    }

    static bool has_prefix(const char* text, std::size_t size) noexcept {
        return size >= 2 && text[0] == '0' && text[1] == 'x';
    }
    static bool data(const char* text, std::size_t size, std::span<std::uint8_t> out) noexcept {
        return has_prefix(text, size) && size == 2 + 2 * out.size() &&
               decode_hex(text + 2, size - 2, out.data());
    }
    static bool quantity(const char* text, std::size_t size, std::span<std::uint8_t> out) noexcept {
        const json::RawValue token{.kind = json::Kind::string, .raw = {text - 1, size + 2}};  // with its quotes
        return has_prefix(text, size) && read_quantity(token, {}, out).has_value();
    }
    bool scalar(const char* text, std::size_t size) noexcept {
        const auto& which = payload_keys[payload_key_];
        switch (which.form) {
            case Form::data:
                return data(text, size, draft_.at(which));
            case Form::quantity:
                return quantity(text, size, draft_.at(which));
            case Form::extra_data:
                if (!has_prefix(text, size) || size % 2 != 0 || size > 2 + 2 * layout::max_extra_data)
                    return false;
                draft_.extra_size = size / 2 - 1;
                return decode_hex(text + 2, size - 2, draft_.extra.data());
            default:
                return false;
        }
    }
    bool transaction(const char* text, std::size_t size) {
        if (!has_prefix(text, size) || size % 2 != 0 || count_ == layout::max_transactions) return false;
        if (!decode_hex(text + 2, size - 2, bodies_ + bytes_)) return false;
        ++count_;
        layout::put_u32(bodies_ - 4 * count_, static_cast<std::uint32_t>(bytes_));
        bytes_ += size / 2 - 1;
        return true;
    }

    Where where_{Where::outside};
    FrameKey frame_key_{FrameKey::jsonrpc};
    std::bitset<4> frame_seen_;
    const char* id_key_end_{nullptr};
    unsigned envelopes_{0};
    bool payload_awaited_{false};
    bool payload_seen_{false};
    std::size_t payload_key_{0};
    std::size_t next_key_{0};
    std::vector<UnknownKey> unknown_;
    std::size_t unknown_depth_{0};
    Draft draft_;
    std::uint8_t* bodies_;  ///< the transaction offsets grow downwards from here
    std::size_t bytes_{0};
    std::size_t count_{0};
};

bool CallHandler::complete() const noexcept {
    const auto without_root = draft_.present | std::bitset<key::count>{}.set(key::withdrawals_root);
    const bool root_dropped = draft_.present[key::withdrawals_root] && draft_.withdrawals_root_is_empty_trie();
    return where_ == Where::done && frame_seen_.all() && draft_.root_present && payload_seen_ &&
           without_root.all() && !root_dropped;
}

// The offsets were written backwards, because their number was unknown. SSZ needs them in order and relative to
// the start of the table.
std::uint8_t* CallHandler::finish() noexcept {
    std::uint8_t* const table = bodies_ - 4 * count_;
    const auto size = static_cast<std::uint32_t>(4 * count_);
    for (std::size_t low = 0, high = count_; low < high; ++low) {
        --high;
        const auto last = layout::u32_at(table + 4 * low);
        const auto first = layout::u32_at(table + 4 * high);
        layout::put_u32(table + 4 * high, last + size);
        layout::put_u32(table + 4 * low, first + size);
    }
    draft_.set_offsets(count_, bytes_);
    std::uint8_t* const extra = table - draft_.extra_size;
    std::memcpy(extra, draft_.extra.data(), draft_.extra_size);
    std::uint8_t* const begin = extra - draft_.fixed_size();
    std::memcpy(begin, draft_.fixed.data(), draft_.fixed_size());
    return begin;
}

// The scanner also rejects control characters that RapidJSON accepts in strings.
std::optional<json::RawValue> value_after(const char* key_end, std::string_view body, std::size_t depth) {
    auto rest = body.substr(static_cast<std::size_t>(key_end - body.data()));
    rest.remove_prefix(rest.find(':') + 1);
    const auto token = json::first_value(rest, depth);
    if (!token) return std::nullopt;
    return *token;
}

bool collect(const std::vector<UnknownKey>& keys, std::string_view body, UnknownKeys& out) {
    for (const auto& [quoted, of_payload] : keys) {
        const auto value = value_after(quoted.data() + quoted.size(), body, deepest_unknown_value);
        if (!value || !json::first_value(quoted)) return false;
        of_payload ? out.add_to_payload({quoted, *value}) : out.add_to_envelope({quoted, *value});
    }
    return true;
}

}  // namespace

std::optional<CommitCall> fast_commit_call(JsonBuffer& body, SszPool& pool) {
    constexpr auto flags = rapidjson::kParseInsituFlag | rapidjson::kParseStopWhenDoneFlag |
                           rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag;
    constexpr std::size_t longest_body = 1U << 30U;  // offsets have 32 bits, and RapidJSON counts in them
    const auto text = body.text();
    if (text.empty() || text.size() > longest_body) return std::nullopt;
    if (text.find('\\') != std::string_view::npos) return std::nullopt;

    const auto buffer = pool.take(headroom + text.size() / 2);
    CallHandler handler{buffer->bytes.get() + headroom};
    rapidjson::Reader reader;
    rapidjson::InsituStringStream stream{body.data()};
    if (reader.Parse<flags>(stream, handler).IsError() || !handler.complete()) return std::nullopt;
    const auto id = value_after(handler.id_key_end(), text, 0);
    UnknownKeys unknown;
    if (!id || !collect(handler.unknown(), text, unknown)) return std::nullopt;

    const auto* const begin = handler.finish();
    const auto* const end = buffer->bytes.get() + headroom + handler.bytes();
    const ByteSpan bytes{begin, end};
    auto envelope =
        envelope_from_ssz(bytes.size() < small_payload ? Bytes::copy_of(bytes) : Bytes{buffer, bytes});
    CONDUCTOR_CHECK(envelope.has_value());
    std::move(unknown).attach_to(*envelope);
    return CommitCall{id->raw, *std::move(envelope)};
}

}  // namespace conductor::payload
