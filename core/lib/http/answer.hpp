// Collects one HTTP/1.x response from the bytes of a connection. Interim (1xx) responses are skipped. Every
// buffer has a limit and grows only with the bytes that arrive. Pure; one thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/lib/http/parser.hpp"

namespace conductor::http {

struct Answer {
    int status{0};
    std::string body;
    std::string retry_after{};  ///< the field of that name
};

class ResponseReader {
public:
    explicit ResponseReader(std::size_t body_limit) : body_limit_{body_limit} {}

    /// Call again only after `Progress::more`.
    Progress take(std::string_view bytes);
    /// Call at the end of the stream. `Progress::more` means that the response is truncated.
    [[nodiscard]] Progress peer_closed() const;

    /// After `Progress::done`: true if the server keeps the connection open and sent nothing after the
    /// response.
    [[nodiscard]] bool reusable() const noexcept { return keep_alive_ && input_.empty(); }
    /// The reason for `Progress::malformed`.
    [[nodiscard]] const std::string& error() const noexcept { return error_; }
    [[nodiscard]] Answer& answer() noexcept { return answer_; }

private:
    /// Returns `Progress::done` when one head has been read, interim or final.
    Progress take_head();
    Progress malformed(std::string_view problem, std::string_view input);

    std::size_t body_limit_;
    std::size_t head_budget_{std::size_t{64} << 10U};  ///< for all heads together
    std::string input_;                                ///< received and not yet parsed
    std::optional<ResponseParser> parser_;
    bool keep_alive_{false};
    std::string error_;
    Answer answer_;
};

}  // namespace conductor::http
