#include "core/raft/consensus/cluster_id.hpp"

#include "core/lib/base/text.hpp"

namespace conductor::consensus {

namespace {

constexpr std::size_t cluster_id_digits = 16;

}  // namespace

std::string to_text(const ClusterId& id) {
    if (id.empty()) return {};
    std::string out(cluster_id_digits, '0');
    for (std::size_t i = 0; i < cluster_id_digits; ++i)
        out[cluster_id_digits - 1 - i] = "0123456789abcdef"[(id.number >> (4 * i)) & 15U];
    if (id.recovered_in != Term{}) out += "-" + std::to_string(id.recovered_in.value());
    return out;
}

std::optional<ClusterId> read_cluster_id(std::string_view written) {
    if (written.empty()) return ClusterId{};
    if (written.size() < cluster_id_digits) return std::nullopt;
    const auto number = text::to_integer<std::uint64_t>(written.substr(0, cluster_id_digits), 16);
    if (!number || *number == 0) return std::nullopt;
    const auto rest = written.substr(cluster_id_digits);
    if (rest.empty()) return ClusterId{*number, {}};
    const auto term = text::to_integer<std::uint64_t>(rest.substr(1));
    if (rest.front() != '-' || !term) return std::nullopt;
    return ClusterId{*number, Term{*term}};
}

std::optional<std::string> wrong_member(const Identity& stored, const ServerId& self) {
    if (stored.member == self) return std::nullopt;
    return "this is the data directory of member " + stored.member.text() + ", not of " + self.text() +
           ". If this host is " + stored.member.text() +
           ", correct raft.server.id and the directory's name. If the directory is a copy, move it away: " +
           self.text() + " then gets the log from the leader";
}

}  // namespace conductor::consensus
