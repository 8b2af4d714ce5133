#include <openssl/hmac.h>

#include <conductor/cpp/health_check.hpp>
#include <filesystem>

/// Unhealthy when the file system that holds `path` has less than `min_free` left. With `resizer` and `key`, it
/// then asks that service for a larger volume, in a request that it signs with OpenSSL.
class DiskSpace final : public conductor::HealthCheck {
public:
    static constexpr conductor::About about{"org.example.disk-space", "Disk space", "1.0.0",
                                            "Free space of one file system"};
    static constexpr std::array options{
        conductor::required(conductor::option_string("path", nullptr, "any path on the file system")),
        conductor::option_bytes("min_free", "50GiB", "unhealthy below this"),
        conductor::option_endpoint("resizer", nullptr, "a service that grows the volume"),
        conductor::secret(conductor::option_string("key", nullptr, "signs the requests to the resizer"))};
    static constexpr std::array<const char*, 3> reasons{"disk.low", "disk.unreadable", nullptr};
    static constexpr std::array metrics{
        conductor::gauge("free_bytes", "Free space"),
        conductor::counter("requests_total", "Requests to the resizer", "result")};

    explicit DiskSpace(conductor::Host host)
        : host_{host}, path_{host.string("path")}, min_free_{host.integer("min_free")} {
        if (host.count("resizer") == 0) return;
        resizer_ = host.string("resizer");
        key_ = host.string("key");
    }

    conductor::Finding judge(const conductor_call& call) override {
        std::error_code error;
        const auto free = static_cast<std::int64_t>(std::filesystem::space(path_, error).available);
        if (error) return conductor::Finding::unknown("disk.unreadable", error.message());
        host_.gauge("free_bytes", static_cast<double>(free));
        if (free >= min_free_) return conductor::Finding::healthy();
        if (!resizer_.empty()) ask_for_space(call);
        return conductor::Finding::unhealthy("disk.low", std::to_string(free) + " bytes left at " + path_);
    }

private:
    void ask_for_space(const conductor_call& call) const {
        const auto body = R"({"time":)" + std::to_string(host_.unix_ns() / 1'000'000'000) + "}";
        const auto page = host_.post(call, resizer_, "/grow/" + signature_of(body), body);
        host_.add("requests_total", 1, page.ok() && page.http_status == 200 ? "accepted" : "failed");
    }

    [[nodiscard]] std::string signature_of(const std::string& body) const {
        std::array<unsigned char, 32> mac{};
        std::array<char, 65> hex{};
        if (HMAC(EVP_sha256(), key_.data(), static_cast<int>(key_.size()),
                 reinterpret_cast<const unsigned char*>(body.data()), body.size(), mac.data(),
                 nullptr) == nullptr)
            throw std::runtime_error("OpenSSL cannot sign the request");
        OPENSSL_buf2hexstr_ex(hex.data(), hex.size(), nullptr, mac.data(), mac.size(), 0);
        return hex.data();
    }

    conductor::Host host_;
    std::string path_;
    std::int64_t min_free_;
    std::string resizer_, key_;
};

CONDUCTOR_EXPORT_HEALTH_CHECK(DiskSpace)
