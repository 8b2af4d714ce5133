#include "core/lib/http/answer.hpp"

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::http {

namespace {

// Rewrites three forms that Go's client accepts and Beast rejects: lines that end in LF, a status line without
// a reason, and a length together with chunks. In the last case the chunks count, and the connection is not
// reused (RFC 9112, section 6.3).
std::string normalized(std::string_view head) {
    const bool chunked = text::lower(head).find("\ntransfer-encoding:") != std::string::npos;
    std::string out;
    for (auto line : text::split(text::trim(head), '\n')) {
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (chunked && text::lower(line).starts_with("content-length:")) line = "Connection: close";
        out.append(line).append(" \r\n");
    }
    return out + "\r\n";
}

}  // namespace

Progress ResponseReader::malformed(std::string_view problem, std::string_view input) {
    error_ = std::string{problem} + " " + go_quote(input.substr(0, input.find_first_of("\r\n")).substr(0, 80));
    return Progress::malformed;
}

Progress ResponseReader::take_head() {
    // A server of another protocol may send one line and then wait.
    if (!input_.starts_with("HTTP/1.") && input_.find('\n') != std::string::npos)
        return malformed("malformed HTTP response", input_);
    const auto length = head_length(input_, 0);
    if ((length == 0 ? input_.size() : length) > head_budget_)
        return malformed("header too long in HTTP response", input_);
    if (length == 0) return Progress::more;

    auto head = parser_.emplace(body_limit_).take_head(normalized(std::string_view{input_}.substr(0, length)));
    if (parser_->progress() == Progress::too_large) return Progress::too_large;
    if (!head) return malformed(parser_->error() + " in malformed HTTP response", input_);
    if (head->status < 100 || head->status == 101) return malformed("unexpected HTTP status", input_);
    if (const auto& [value, count] = head->fields["transfer-encoding"];
        count > 0 && text::lower(value) != "chunked")
        return malformed("unsupported transfer encoding:", value);
    // The client never asks for compression, and compressed bytes must not be passed on as JSON.
    if (const auto& value = head->fields["content-encoding"].value;
        !value.empty() && text::lower(value) != "identity")
        return malformed("unsupported content encoding:", value);

    answer_.status = head->status;
    answer_.retry_after = head->fields["retry-after"].value;
    keep_alive_ = head->keep_alive;
    head_budget_ -= length;
    input_.erase(0, length);
    return Progress::done;
}

Progress ResponseReader::take(std::string_view bytes) {
    input_ += bytes;
    while (answer_.status < 200) {
        if (const auto progress = take_head(); progress != Progress::done) return progress;
    }
    std::string_view rest{input_};
    for (auto piece = parser_->take_body(rest); !piece.empty(); piece = parser_->take_body(rest))
        answer_.body += piece;
    input_.erase(0, input_.size() - rest.size());
    if (parser_->progress() == Progress::malformed)
        return malformed("malformed chunked encoding", text::trim(input_));
    return parser_->progress();
}

Progress ResponseReader::peer_closed() const {
    return parser_ && parser_->ends_with_connection() ? Progress::done : Progress::more;
}

}  // namespace conductor::http
