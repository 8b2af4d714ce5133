#include "core/lib/auth/reader.hpp"

#include <algorithm>
#include <boost/endian/conversion.hpp>

#include "core/lib/base/text.hpp"

namespace conductor::auth {

namespace {

constexpr auto certified_member = "member";

std::string mark_of(std::string_view kind, std::string_view value) {
    return std::to_string(
        boost::endian::load_big_u64(digest_of(text::concat("reader ", kind, " ", value)).data()));
}

}  // namespace

bool Reader::is_among(const std::optional<Marks>& accepted) const {
    return !accepted || std::ranges::find_first_of(marks, *accepted) != marks.end();
}

Marks marks_of(const Proof& proof) {
    Marks out;
    if (const auto token = token_of(proof.authorization)) out.push_back(mark_of("token", *token));
    if (proof.certificate) out.push_back(proof.member ? certified_member : mark_of("name", *proof.certificate));
    return out;
}

std::optional<Marks> accepted_readers(const Policy& policy) {
    if (policy.mode != Mode::enforce) return std::nullopt;
    Marks out{certified_member};
    for (const auto& line : policy.credentials) {
        if (!Roles{line.role}.satisfy(Role::monitor | Role::member)) continue;
        out.push_back(mark_of("token", line.token));
        out.push_back(mark_of("name", line.name));
    }
    return out;
}

}  // namespace conductor::auth
