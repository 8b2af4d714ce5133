#include "core/conductor/payload/unknown_keys.hpp"

#include <memory>
#include <utility>

#include "core/conductor/payload/block_hash.hpp"

namespace conductor::payload {
namespace {

constexpr std::string_view payload_opening = R"({"executionPayload":{)";
constexpr std::string_view envelope_opening = R"(},"envelope":{)";
constexpr std::size_t most_names = 8;
constexpr std::size_t longest_name = 64;

void append_member(std::string& out, std::string_view opening, const json::Member& member) {
    const auto before = out.empty() ? opening : ",";
    // The spare bytes let a large value stay in place when small ones follow.
    const auto needed = out.size() + before.size() + member.key.size() + 1 + member.value.raw.size();
    if (needed > out.capacity()) out.reserve(needed + 1024);
    out.append(before).append(member.key).append(":").append(member.value.raw);
}

/// The object that the text has under `name`; `{}` if there is none.
json::RawValue part_of(const json::RawValue& text, std::string_view name) {
    json::MemberCursor parts{text};
    while (const auto part = parts.next())
        if (json::key_matches(part->key, name) && part->value.kind == json::Kind::object &&
            json::MemberCursor{part->value}.next())
            return part->value;
    return {json::Kind::object, "{}"};
}

std::pair<json::RawValue, json::RawValue> parts_of(const Envelope& envelope) {
    json::RawValue text{json::Kind::object, "{}"};
    if (const auto read = json::first_value(as_text(envelope.unknown_keys.span()));
        read && read->kind == json::Kind::object)
        text = *read;
    return {part_of(text, "executionPayload"), part_of(text, "envelope")};
}

std::string_view inside_of(const json::RawValue& object) {
    return object.raw.substr(1, object.raw.size() - 2);
}

}  // namespace

void UnknownKeys::add_to_payload(const json::Member& member) {
    append_member(payload_, payload_opening, member);
}

void UnknownKeys::add_to_envelope(const json::Member& member) {
    append_member(envelope_, envelope_opening, member);
}

// Some nodes put the blobs of a block beside it. Other envelope keys are part of the block, as
// parentBeaconBlockRoot is. The hash tells the two kinds apart without a list of names.
void UnknownKeys::attach_to(Envelope& envelope) && {
    if (payload_.empty() && (envelope_.empty() || check_block_hash(envelope))) return;
    if (payload_.empty()) payload_ = payload_opening;
    const auto text = std::make_shared<const std::string>(std::move(payload_.append(envelope_).append("}}")));
    envelope.unknown_keys = Bytes{text, byte_view(*text)};
}

UnknownMembers unknown_members(const Envelope& envelope) {
    const auto [of_payload, of_envelope] = parts_of(envelope);
    return {inside_of(of_payload), inside_of(of_envelope)};
}

std::vector<std::string> unknown_names(const Envelope& envelope) {
    const auto [of_payload, of_envelope] = parts_of(envelope);
    std::vector<std::string> names;
    for (const auto& part : {of_payload, of_envelope}) {
        json::MemberCursor members{part};
        for (auto member = members.next(); member && names.size() < most_names; member = members.next())
            if (member->value.kind != json::Kind::null)
                names.push_back(member->key.size() > longest_name ? "(a long key)"
                                                                  : json::unescape(member->key));
    }
    return names;
}

}  // namespace conductor::payload
