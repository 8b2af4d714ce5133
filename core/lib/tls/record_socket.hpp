// Carries OpenSSL's records over a non-blocking socket. OpenSSL alone would make two system calls to read a
// record of 16 KiB and one to write it, and would raise SIGPIPE. The large buffers belong to the thread, and a
// connection keeps only what a call has left over (docs/design/tls.md#buffers). Private to this module. One
// thread at a time.
#pragma once

#include <openssl/bio.h>

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

namespace conductor::tls {

class RecordSocket {
public:
    /// The most that one system call reads, and the size at which gathered records are written.
    static constexpr std::size_t batch_bytes = std::size_t{128} << 10U;
    static constexpr std::size_t record_bytes = std::size_t{16} << 10U;

    explicit RecordSocket(int socket) : socket_{socket} {}
    RecordSocket(const RecordSocket&) = delete;
    RecordSocket& operator=(const RecordSocket&) = delete;
    /// For SSL_set_bio(). This object must outlive its use. Null without memory.
    [[nodiscard]] BIO* make_bio();

    /// Every use of OpenSSL lies between these two calls, with no other connection in between.
    void enter();
    void leave();
    /// The caller has room for so many bytes, so reading that far ahead leaves nothing over.
    void expect(std::size_t bytes) { expected_ = bytes; }
    /// Writes as much as the socket takes. True if nothing is left and no write has failed.
    bool flush();

    [[nodiscard]] bool has_input() const { return !ahead_.empty(); }
    [[nodiscard]] bool ended() const { return ended_; }
    /// Values of errno; 0 before a failure.
    [[nodiscard]] int read_error() const { return read_error_; }
    [[nodiscard]] int write_error() const { return write_error_; }

private:
    std::size_t take(std::span<char> space);
    bool put(std::string_view bytes);
    void send_from(std::string_view& bytes);

    int socket_;
    std::string_view ahead_;  ///< in the thread's buffer or in `kept_`
    std::string kept_;
    std::string unsent_;
    std::size_t expected_{0};
    std::size_t received_{0};  ///< since enter()
    int read_error_{0};
    int write_error_{0};
    bool ended_{false};
};

}  // namespace conductor::tls
