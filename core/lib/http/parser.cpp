#include "core/lib/http/parser.hpp"

#include <boost/asio/buffer.hpp>
#include <boost/beast/http/basic_parser.hpp>
#include <boost/version.hpp>

#include "core/lib/base/text.hpp"

namespace conductor::http {

namespace beast_http = boost::beast::http;

// Beast's own message parser cannot be used: it throws on a field above 64 KiB, and op-conductor accepts 1 MiB.
template <bool IsRequest>
struct Parser<IsRequest>::Beast final : beast_http::basic_parser<IsRequest> {
    using Error = boost::beast::error_code;
    using Text = boost::beast::string_view;

    ParsedHead head;
    Error failure;
    std::string_view piece;
    std::uint64_t body_bytes{0};
    std::uint64_t framing_bytes{0};
    std::size_t framing_since_data{0};

    void on_request_impl(beast_http::verb, Text method, Text target, int version, Error&) override {
        head.method = std::string_view{method};
        head.target = std::string_view{target};
        head.minor = static_cast<unsigned>(version % 10);
    }
    void on_response_impl(int status, Text, int, Error&) override { head.status = status; }
    void on_field_impl(beast_http::field known, Text name, Text value, Error&) override {
        if (known == beast_http::field::unknown || this->is_header_done()) return;  // trailers are ignored
        auto& field = head.fields[text::lower(name)];
        if (++field.count == 1) field.value = std::string_view{value};
    }
#if BOOST_VERSION >= 109000
    void on_trailer_field_impl(beast_http::field, Text, Text, Error&) override {}
#endif
    std::size_t on_body_impl(Text data, Error&) override {
        piece = data;
        return data.size();
    }
    std::size_t on_chunk_body_impl(std::uint64_t, Text data, Error& code) override {
        return on_body_impl(data, code);
    }
    void on_header_impl(Error&) override {}
    void on_body_init_impl(const boost::optional<std::uint64_t>&, Error&) override {}
    void on_chunk_header_impl(std::uint64_t, Text, Error&) override {}
    void on_finish_impl(Error&) override {}
};

template <bool IsRequest>
Parser<IsRequest>::Parser(std::uint64_t body_limit) : beast_{std::make_unique<Beast>()} {
    beast_->header_limit(UINT32_MAX);  // callers limit the head while they collect it
    beast_->body_limit(boost::make_optional(body_limit != UINT64_MAX, body_limit));
}

template <bool IsRequest>
Parser<IsRequest>::~Parser() = default;

template <bool IsRequest>
std::optional<ParsedHead> Parser<IsRequest>::take_head(std::string_view head) {
    beast_->put(boost::asio::const_buffer{head.data(), head.size()}, beast_->failure);
    if (beast_->failure) return std::nullopt;
    beast_->head.keep_alive = beast_->keep_alive();
    beast_->head.content_length = beast_->content_length().value_or(0);
    return std::move(beast_->head);
}

template <bool IsRequest>
std::string_view Parser<IsRequest>::take_body(std::string_view& input) {
    // Beast does not limit chunk framing, so a peer could send extensions or trailers without end.
    constexpr std::size_t max_chunk_header = 4096;  // as in Go; for the last chunk it includes the trailers
    constexpr std::size_t free_framing = std::size_t{64} << 10U;
    auto& beast = *beast_;
    // Beast 1.81 fails an assertion if an empty chunked body, "0\r\n\r\n", arrives byte by byte.
    if (beast.chunked() && beast.framing_bytes == 0 && input.starts_with('0') && input.size() < 5) return {};

    beast.piece = {};
    while (progress() == Progress::more && !input.empty() && beast.piece.empty()) {
        const auto used = beast.put(boost::asio::const_buffer{input.data(), input.size()}, beast.failure);
        // Since Boost 1.87, Beast can consume a part of the last chunk and still ask for more.
        const bool incomplete = beast.failure == beast_http::error::need_more;
        if (incomplete) beast.failure.clear();
        input.remove_prefix(used);
        const auto framing = used - beast.piece.size();
        beast.body_bytes += beast.piece.size();
        beast.framing_bytes += framing;
        beast.framing_since_data = beast.piece.empty() ? beast.framing_since_data + framing : 0;
        const auto chunk_header = beast.framing_since_data + (incomplete ? input.size() : 0);
        // Only requests are limited in total, because a server may stream its response in tiny chunks.
        const bool excessive = IsRequest && beast.framing_bytes > free_framing + 2 * beast.body_bytes;
        if (chunk_header > max_chunk_header || excessive) beast.failure = beast_http::error::bad_chunk;
        if (incomplete) break;
    }
    return beast.piece;
}

template <bool IsRequest>
bool Parser<IsRequest>::ends_with_connection() const {
    return beast_->need_eof();
}

template <bool IsRequest>
Progress Parser<IsRequest>::progress() const {
    if (!beast_->failure) return beast_->is_done() ? Progress::done : Progress::more;
    return beast_->failure == beast_http::error::body_limit ? Progress::too_large : Progress::malformed;
}

template <bool IsRequest>
std::string Parser<IsRequest>::error() const {
    return beast_->failure.message();
}

template class Parser<true>;
template class Parser<false>;

std::size_t head_length(std::string_view bytes, std::size_t from) noexcept {
    for (auto at = bytes.find('\n', from > 2 ? from - 2 : 0); at != std::string_view::npos;
         at = bytes.find('\n', at + 1)) {
        if (bytes.substr(at + 1).starts_with('\n')) return at + 2;
        if (bytes.substr(at + 1).starts_with("\r\n")) return at + 3;
    }
    return 0;
}

}  // namespace conductor::http
