// An authority and its certificates as PEM files in a temporary directory, also faulty ones. Needs OpenSSL
// only.
#pragma once

#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <stdexcept>
#include <string>

#include "core/lib/base/check.hpp"
#include "core/lib/tls/trust.hpp"

namespace conductor::test {

/// The defaults give a member's certificate.
struct CertificateOptions {
    std::string usage{"serverAuth,clientAuth"};         ///< empty: no extended key usage
    std::string alternative_names{};                    ///< as `URI:conductord:a,IP:127.0.0.1`
    std::chrono::seconds from{-std::chrono::hours{1}};  ///< relative to now
    std::chrono::seconds until{std::chrono::hours{24}};
    std::string password{};  ///< encrypts the key
};

struct CertificateFiles {
    PemFile cert{"", "tls.cert"};
    PemFile key{"", "tls.key"};
};

class Authority {
public:
    /// With a `parent` it is an intermediate authority, whose certificate follows each one that it issues.
    explicit Authority(const std::string& name, const Authority* parent = nullptr,
                       const CertificateOptions& options = {.usage = ""})
        : directory_{(std::filesystem::temp_directory_path() / "conductor-ca-XXXXXX").string()},
          intermediate_{parent != nullptr} {
        CONDUCTOR_CHECK(::mkdtemp(directory_.data()) != nullptr);
        certificate_ = (parent != nullptr ? parent : this)->sign(name, key_.get(), options, true);
        PEM_write_X509(open(ca().path).get(), certificate_.get());
    }
    ~Authority() {
        std::error_code ignored;
        std::filesystem::remove_all(directory_, ignored);
    }
    Authority(const Authority&) = delete;
    Authority& operator=(const Authority&) = delete;

    [[nodiscard]] PemFile ca() const { return {directory_ + "/ca.pem", "tls.ca"}; }

    CertificateFiles issue(const std::string& common_name, const CertificateOptions& options = {}) {
        const auto stem = directory_ + "/" + std::to_string(++issued_);
        CertificateFiles files{{stem + ".pem", "tls.cert"}, {stem + ".key", "tls.key"}};
        const auto key = new_key();
        const auto chain = open(files.cert.path);
        PEM_write_X509(chain.get(), sign(common_name, key.get(), options, false).get());
        if (intermediate_) PEM_write_X509(chain.get(), certificate_.get());
        const auto& password = options.password;
        PEM_write_PrivateKey(open(files.key.path).get(), key.get(),
                             password.empty() ? nullptr : EVP_aes_128_cbc(),
                             reinterpret_cast<const unsigned char*>(password.data()),
                             static_cast<int>(password.size()), nullptr, nullptr);
        return files;
    }

    /// Trusts this authority and presents `own`, by default nothing.
    [[nodiscard]] std::shared_ptr<const TlsTrust> trust(const CertificateFiles& own = {}) const {
        auto loaded = TlsTrust::load(ca(), own.cert, own.key);
        if (!loaded) throw std::runtime_error{loaded.error().text};
        return *loaded;
    }

private:
    static std::shared_ptr<EVP_PKEY> new_key() {
        return {EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"), EVP_PKEY_free};
    }

    static std::shared_ptr<FILE> open(const std::string& path) {
        auto* const file = std::fopen(path.c_str(), "w");
        CONDUCTOR_CHECK(file != nullptr);
        return {file, [](FILE* done) { std::fclose(done); }};
    }

    std::shared_ptr<X509> sign(const std::string& name, EVP_PKEY* key, const CertificateOptions& options,
                               bool is_authority) const {
        std::shared_ptr<X509> made{X509_new(), X509_free};
        auto* const issuer = certificate_ ? certificate_.get() : made.get();
        X509_set_version(made.get(), 2);
        ASN1_INTEGER_set(X509_get_serialNumber(made.get()), issued_ + 1);
        X509_gmtime_adj(X509_getm_notBefore(made.get()), options.from.count());
        X509_gmtime_adj(X509_getm_notAfter(made.get()), options.until.count());
        X509_set_pubkey(made.get(), key);
        X509_NAME_add_entry_by_txt(X509_get_subject_name(made.get()), "CN", MBSTRING_ASC,
                                   reinterpret_cast<const unsigned char*>(name.data()),
                                   static_cast<int>(name.size()), -1, 0);
        X509_set_issuer_name(made.get(), X509_get_subject_name(issuer));
        X509V3_CTX context{};
        X509V3_set_ctx(&context, issuer, made.get(), nullptr, nullptr, 0);
        const auto add = [&](int kind, const std::string& value) {
            if (value.empty()) return;
            auto* const extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str());
            CONDUCTOR_CHECK(extension != nullptr);
            X509_add_ext(made.get(), extension, -1);
            X509_EXTENSION_free(extension);
        };
        add(NID_basic_constraints, is_authority ? "critical,CA:TRUE" : "CA:FALSE");
        add(NID_subject_key_identifier, "hash");
        add(NID_authority_key_identifier, certificate_ ? "keyid" : "");
        add(NID_ext_key_usage, options.usage);
        add(NID_subject_alt_name, options.alternative_names);
        X509_sign(made.get(), key_.get(), EVP_sha256());
        return made;
    }

    std::string directory_;
    bool intermediate_;
    std::shared_ptr<EVP_PKEY> key_{new_key()};
    std::shared_ptr<X509> certificate_;
    long issued_{0};
};

}  // namespace conductor::test
