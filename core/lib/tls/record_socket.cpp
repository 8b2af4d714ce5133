#include "core/lib/tls/record_socket.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <vector>

namespace conductor::tls {

namespace {

constexpr std::size_t least_read = std::size_t{4} << 10U;
/// A peer that sends without a pause must not keep the thread from its other connections.
constexpr std::size_t max_received_at_once = std::size_t{512} << 10U;
/// Beyond a batch, only replies pile up, to a peer that provokes them and does not read.
constexpr std::size_t max_unsent = RecordSocket::batch_bytes + 4 * RecordSocket::record_bytes;

std::span<char> thread_input() {
    thread_local std::vector<char> buffer(RecordSocket::batch_bytes);
    return buffer;
}

std::string& thread_output() {
    thread_local std::string buffer;
    return buffer;
}

}  // namespace

BIO* RecordSocket::make_bio() {
    static BIO_METHOD* const method = [] {
        auto* const made = ::BIO_meth_new(::BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "record socket");
        if (made == nullptr) return made;
        // The end of the stream and errors look like a pause to OpenSSL, so the other direction stays usable.
        ::BIO_meth_set_read_ex(made, [](BIO* bio, char* space, std::size_t size, std::size_t* got) {
            *got = static_cast<RecordSocket*>(::BIO_get_data(bio))->take({space, size});
            ::BIO_clear_flags(bio, BIO_FLAGS_RWS | BIO_FLAGS_SHOULD_RETRY);
            if (*got == 0) ::BIO_set_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY);
            return *got == 0 ? 0 : 1;
        });
        ::BIO_meth_set_write_ex(made, [](BIO* bio, const char* bytes, std::size_t size, std::size_t* taken) {
            ::BIO_clear_flags(bio, BIO_FLAGS_RWS | BIO_FLAGS_SHOULD_RETRY);
            *taken = static_cast<RecordSocket*>(::BIO_get_data(bio))->put({bytes, size}) ? size : 0;
            return *taken == 0 ? 0 : 1;
        });
        ::BIO_meth_set_ctrl(made,
                            [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
        return made;
    }();
    auto* const bio = method == nullptr ? nullptr : ::BIO_new(method);
    if (bio == nullptr) return nullptr;
    ::BIO_set_data(bio, this);
    ::BIO_set_init(bio, 1);
    return bio;
}

void RecordSocket::enter() {
    expected_ = 0;
    received_ = 0;
}

void RecordSocket::leave() {
    flush();
    if (received_ == 0 && !ahead_.empty()) return;  // still in `kept_`
    std::string{ahead_}.swap(kept_);
    ahead_ = kept_;
}

std::size_t RecordSocket::take(std::span<char> space) {
    if (ahead_.empty()) {
        if (ended_ || read_error_ != 0 || received_ >= max_received_at_once) return 0;
        const auto buffer = thread_input();
        const auto wanted = std::min(std::max(space.size(), expected_) + least_read, buffer.size());
        const auto size = ::recv(socket_, buffer.data(), wanted, MSG_DONTWAIT);
        if (size < 0 && errno != EAGAIN && errno != EINTR) read_error_ = errno;
        ended_ = size == 0;
        if (size <= 0) return 0;
        ahead_ = {buffer.data(), static_cast<std::size_t>(size)};
        received_ += ahead_.size();
    }
    const auto size = std::min(space.size(), ahead_.size());
    std::memcpy(space.data(), ahead_.data(), size);
    ahead_.remove_prefix(size);
    return size;
}

bool RecordSocket::put(std::string_view bytes) {
    auto& gathered = thread_output();
    if (unsent_.size() + gathered.size() > max_unsent) return false;
    gathered += bytes;
    return true;
}

void RecordSocket::send_from(std::string_view& bytes) {
    if (bytes.empty()) return;
    if (write_error_ == 0) {
        const auto size = ::send(socket_, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (size >= 0) return bytes.remove_prefix(static_cast<std::size_t>(size));
        if (errno == EAGAIN || errno == EINTR) return;
        write_error_ = errno;
    }
    bytes = {};
}

bool RecordSocket::flush() {
    auto& gathered = thread_output();
    std::string_view older = unsent_;
    std::string_view newer = gathered;
    send_from(older);
    if (older.empty()) send_from(newer);
    unsent_.erase(0, unsent_.size() - older.size());
    unsent_ += newer;
    gathered.clear();
    if (unsent_.empty()) unsent_.shrink_to_fit();
    return unsent_.empty() && write_error_ == 0;
}

}  // namespace conductor::tls
