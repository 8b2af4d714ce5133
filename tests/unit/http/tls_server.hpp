// A server behind TLS with a certificate made for the test. Real sockets on the loopback.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <catch2/catch.hpp>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

namespace conductor::test {

/// A self-signed certificate and its key.
class Certificate {
public:
    explicit Certificate(const std::string& names)
        : key_{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")},
          x509_{X509_new()},
          file_{std::filesystem::temp_directory_path() /
                ("conductor-tls-" + std::to_string(::getpid()) + "-" + std::to_string(created_++) + ".pem")} {
        X509_set_version(x509_, 2);
        ASN1_INTEGER_set(X509_get_serialNumber(x509_), 1);
        X509_gmtime_adj(X509_getm_notBefore(x509_), -3600);
        X509_gmtime_adj(X509_getm_notAfter(x509_), 3600);
        X509_set_pubkey(x509_, key_);
        const unsigned char name[] = "conductor test";
        X509_NAME_add_entry_by_txt(X509_get_subject_name(x509_), "CN", MBSTRING_ASC, name, -1, -1, 0);
        X509_set_issuer_name(x509_, X509_get_subject_name(x509_));
        add(NID_subject_alt_name, names);
        add(NID_basic_constraints, "critical,CA:TRUE");
        X509_sign(x509_, key_, EVP_sha256());
        auto* out = std::fopen(file_.c_str(), "w");
        PEM_write_X509(out, x509_);
        std::fclose(out);
    }
    ~Certificate() {
        X509_free(x509_);
        EVP_PKEY_free(key_);
        std::filesystem::remove(file_);
    }
    Certificate(const Certificate&) = delete;
    Certificate& operator=(const Certificate&) = delete;
    [[nodiscard]] X509* x509() const { return x509_; }
    [[nodiscard]] EVP_PKEY* key() const { return key_; }
    [[nodiscard]] std::string file() const { return file_.string(); }

private:
    void add(int nid, const std::string& value) {
        auto* extension = X509V3_EXT_conf_nid(nullptr, nullptr, nid, value.c_str());
        X509_add_ext(x509_, extension, -1);
        X509_EXTENSION_free(extension);
    }
    static inline int created_ = 0;
    EVP_PKEY* key_;
    X509* x509_;
    std::filesystem::path file_;
};

/// The behaviour of the server.
struct TlsServerOptions {
    int answers{1000};               ///< per connection; the server then closes it
    bool silent{false};              ///< never performs the handshake
    bool drops_last_request{false};  ///< reads one more request before it closes
    int wait_for_connections{1};     ///< waits for this many connections before the first response
};

/// Serves each connection on its own thread.
class TlsServer {
public:
    using Answer = std::function<std::string(const std::string& request)>;
    TlsServer(const Certificate& certificate, std::string answer, TlsServerOptions options = {})
        : TlsServer{certificate, Answer{[answer = std::move(answer)](const auto&) { return answer; }},
                    options} {}
    TlsServer(const Certificate& certificate, Answer answer, TlsServerOptions options = {})
        : answer_{std::move(answer)}, options_{options}, context_{SSL_CTX_new(TLS_server_method())} {
        std::signal(SIGPIPE, SIG_IGN);  // OpenSSL's writes raise it if the client has left
        SSL_CTX_use_certificate(context_, certificate.x509());
        SSL_CTX_use_PrivateKey(context_, certificate.key());
        listener_ = ::socket(AF_INET, SOCK_STREAM, 0);
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof address;
        REQUIRE(::bind(listener_, reinterpret_cast<const sockaddr*>(&address), size) == 0);
        REQUIRE(::listen(listener_, 8) == 0);
        ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size);
        port_ = ntohs(address.sin_port);
        thread_ = std::thread{[this] { run(); }};
    }
    ~TlsServer() {
        eventfd_write(stop_event_, 1);
        thread_.join();
        for (auto& worker : serving_) worker.join();
        ::close(listener_);
        ::close(stop_event_);
        SSL_CTX_free(context_);
    }
    TlsServer(const TlsServer&) = delete;
    TlsServer& operator=(const TlsServer&) = delete;
    [[nodiscard]] std::uint16_t port() const noexcept { return port_; }
    [[nodiscard]] std::string url(const std::string& host = "127.0.0.1") const {
        return "https://" + host + ":" + std::to_string(port_);
    }
    /// The last request. Read it only after the exchange.
    std::string request;
    std::atomic<int> accepted{0};
    std::atomic<int> requests{0};
    std::atomic<int> closed{0};

private:
    bool readable(int fd) const {
        pollfd watched[] = {{fd, POLLIN, 0}, {stop_event_, POLLIN, 0}};
        return ::poll(watched, 2, 20'000) > 0 && watched[1].revents == 0;
    }
    void run() {
        while (readable(listener_)) {
            const int fd = ::accept(listener_, nullptr, nullptr);
            ++accepted;
            serving_.emplace_back([this, fd] {
                if (options_.silent) {
                    (void)readable(-1);
                } else {
                    serve(fd);
                }
                ::close(fd);
                ++closed;
            });
        }
    }
    void serve(int fd) {
        auto* ssl = SSL_new(context_);
        SSL_set_fd(ssl, fd);
        if (SSL_accept(ssl) == 1) {
            int answered = 0;
            std::string own;  // other connections overwrite `request`
            while (answered < options_.answers && take_request(ssl, fd, own)) {
                while (accepted < options_.wait_for_connections)
                    std::this_thread::sleep_for(std::chrono::milliseconds{1});
                const auto answer = answer_(own);
                SSL_write(ssl, answer.data(), static_cast<int>(answer.size()));
                ++answered;
            }
            if (options_.drops_last_request) (void)take_request(ssl, fd, own);
            SSL_shutdown(ssl);
        }
        SSL_free(ssl);
    }
    bool take_request(SSL* ssl, int fd, std::string& own) {
        char bytes[4096];
        if (!readable(fd)) return false;
        const auto got = SSL_read(ssl, bytes, sizeof bytes);
        if (got <= 0) return false;
        own.assign(bytes, static_cast<std::size_t>(got));
        const std::lock_guard lock{mutex_};
        request = own;
        ++requests;
        return true;
    }

    Answer answer_;
    TlsServerOptions options_;
    SSL_CTX* context_;
    int listener_{-1};
    int stop_event_{::eventfd(0, EFD_CLOEXEC)};
    std::uint16_t port_{0};
    std::mutex mutex_;
    std::vector<std::thread> serving_;
    std::thread thread_;
};

/// An HTTP response with `result` for the JSON-RPC call in `request`.
inline std::string rpc_answer(const std::string& request, const std::string& result) {
    const auto id = request.find("\"id\":") + 5;
    const auto body = R"({"jsonrpc":"2.0","id":)" + request.substr(id, request.find(',', id) - id) +
                      R"(,"result":)" + result + "}";
    return "HTTP/1.1 200 OK\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

}  // namespace conductor::test
