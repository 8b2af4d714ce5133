// Boost.Beast's HTTP/1.x parser behind a small interface, so that only one source file compiles it. A parser
// reads one message: first the complete head, then the body in pieces. It does no I/O and copies no body bytes.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace conductor::http {

/// The length of the head at the start of `bytes`, with its empty line; 0 while the head is incomplete. Lines
/// may end in CRLF or LF. An earlier call has searched the first `from` bytes already.
[[nodiscard]] std::size_t head_length(std::string_view bytes, std::size_t from) noexcept;

struct ParsedHead {
    struct Field {
        std::string value;  ///< of the first occurrence
        std::size_t count{0};
    };
    std::string method;  ///< requests only
    std::string target;  ///< requests only
    int status{0};       ///< responses only
    unsigned minor{1};   ///< HTTP/1.`minor`
    bool keep_alive{false};
    std::uint64_t content_length{0};
    std::map<std::string, Field> fields;  ///< standard fields only, by lower-case name
};

enum class Progress : std::uint8_t { more, done, malformed, too_large };

template <bool IsRequest>
class Parser {
public:
    explicit Parser(std::uint64_t body_limit = UINT64_MAX);
    ~Parser();

    /// Call once, with exactly one head. Returns nothing if the head is malformed or declares too large a body.
    [[nodiscard]] std::optional<ParsedHead> take_head(std::string_view head);
    /// Removes the next piece of the body and its chunk framing from `input`, and returns the piece. An empty
    /// result means that the parser has ended or needs more input. Pass the remaining bytes again in that case.
    [[nodiscard]] std::string_view take_body(std::string_view& input);
    /// True if the head declares neither a length nor chunks, so that the body ends with the connection.
    [[nodiscard]] bool ends_with_connection() const;
    [[nodiscard]] Progress progress() const;
    /// The reason for `Progress::malformed`.
    [[nodiscard]] std::string error() const;

private:
    struct Beast;
    std::unique_ptr<Beast> beast_;
};

using RequestParser = Parser<true>;
using ResponseParser = Parser<false>;

}  // namespace conductor::http
