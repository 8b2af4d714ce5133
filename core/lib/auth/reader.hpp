// Lets one member decide whether another one would show its report to a caller (docs/formats/wire.md#reports).
// The members' files of credentials may differ, so a locked member tells the marks of those that it accepts.
// Pure.
#pragma once

#include "core/lib/auth/identity.hpp"

namespace conductor::auth {

/// Digests of credentials. A weak token could be guessed from its mark, so only members get them.
using Marks = std::vector<std::string>;

struct Reader {
    Marks marks{};
    bool member{false};
    bool exposed{false};  ///< its connection has no TLS, and leaves this host

    /// `accepted` comes from accepted_readers() of the other member.
    [[nodiscard]] bool is_among(const std::optional<Marks>& accepted) const;
};

[[nodiscard]] Marks marks_of(const Proof& proof);
/// Empty if everyone may read.
[[nodiscard]] std::optional<Marks> accepted_readers(const Policy& policy);

}  // namespace conductor::auth
