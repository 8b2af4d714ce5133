#include "core/tools/conductorctl/secure/issuer.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <memory>

#include "core/lib/base/go_text.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl::secure {
namespace {

constexpr int authority_days = 3650;
constexpr int certificate_days = 730;
constexpr std::size_t longest_common_name = 64;  // RFC 5280

template <auto Free>
struct Releaser {
    void operator()(auto* object) const { Free(object); }
};
using BioPtr = std::unique_ptr<BIO, Releaser<BIO_free>>;
using KeyPtr = std::unique_ptr<EVP_PKEY, Releaser<EVP_PKEY_free>>;
using X509Ptr = std::unique_ptr<X509, Releaser<X509_free>>;

void expect(bool done, const std::string& step) {
    if (done) return;
    const char* reason = ERR_reason_error_string(ERR_get_error());
    throw CommandError{"OpenSSL cannot " + step + (reason != nullptr ? std::string{": "} + reason : "")};
}

template <std::size_t Bytes>
std::string random_hex() {
    std::array<unsigned char, Bytes> bytes{};
    expect(RAND_bytes(bytes.data(), static_cast<int>(Bytes)) == 1, "get random bytes");
    constexpr std::string_view digits{"0123456789abcdef"};
    std::string out;
    for (const unsigned byte : bytes) out.append({digits[byte >> 4U], digits[byte & 15U]});
    return out;
}

BioPtr reader_of(const Pem& pem) {
    return BioPtr{BIO_new_mem_buf(pem.text.data(), static_cast<int>(pem.text.size()))};
}

KeyPtr key_in(const Pem& pem) {
    const auto no_passphrase = [](char*, int, int, void*) { return -1; };
    KeyPtr key{PEM_read_bio_PrivateKey(reader_of(pem).get(), nullptr, no_passphrase, nullptr)};
    if (!key) throw CommandError{pem.path + " is not a PEM key without a passphrase"};
    return key;
}

X509Ptr certificate_in(const Pem& pem) {
    X509Ptr certificate{PEM_read_bio_X509(reader_of(pem).get(), nullptr, nullptr, nullptr)};
    if (!certificate) throw CommandError{pem.path + " is not a PEM certificate"};
    return certificate;
}

template <class Write>
std::string pem_text(const Write& write) {
    const BioPtr memory{BIO_new(BIO_s_mem())};
    expect(memory && write(memory.get()) == 1, "write PEM");
    std::string out(BIO_ctrl_pending(memory.get()), '\0');
    expect(BIO_read(memory.get(), out.data(), static_cast<int>(out.size())) > 0, "write PEM");
    return out;
}

bool is_address(const std::string& host) {
    return std::unique_ptr<ASN1_OCTET_STRING, Releaser<ASN1_OCTET_STRING_free>>{a2i_IPADDRESS(host.c_str())} !=
           nullptr;
}

/// Such a word needs no escape in a URI or in OpenSSL's list of alternative names.
bool is_plain_word(const std::string& word) {
    return !word.empty() && std::ranges::all_of(word, [](unsigned char c) {
        return std::isalnum(c) != 0 || c == '-' || c == '.' || c == '_';
    });
}

bool has_expired(const X509& certificate) {
    return X509_cmp_current_time(X509_get0_notAfter(&certificate)) <= 0;
}

X509Ptr unsigned_certificate(const std::string& common_name, EVP_PKEY& key, int days) {
    X509Ptr out{X509_new()};
    const std::unique_ptr<ASN1_INTEGER, Releaser<ASN1_INTEGER_free>> serial{
        s2i_ASN1_INTEGER(nullptr, ("0x01" + random_hex<16>()).c_str())};
    expect(out && serial && X509_set_version(out.get(), X509_VERSION_3) == 1 &&
               X509_set_serialNumber(out.get(), serial.get()) == 1 && X509_set_pubkey(out.get(), &key) == 1,
           "make a certificate");
    // Valid since yesterday, because the clock of a member may be behind this one.
    expect(X509_time_adj_ex(X509_getm_notBefore(out.get()), -1, 0, nullptr) != nullptr &&
               X509_time_adj_ex(X509_getm_notAfter(out.get()), days, 0, nullptr) != nullptr,
           "set the period of a certificate");
    expect(
        X509_NAME_add_entry_by_NID(X509_get_subject_name(out.get()), NID_commonName, MBSTRING_UTF8,
                                   reinterpret_cast<const unsigned char*>(common_name.c_str()), -1, -1, 0) == 1,
        "name a certificate " + go_quote(common_name));
    return out;
}

using Extensions = std::vector<std::pair<int, std::string>>;

std::string signed_pem(X509& certificate, Extensions extensions, X509& issuer, EVP_PKEY& issuer_key) {
    expect(X509_set_issuer_name(&certificate, X509_get_subject_name(&issuer)) == 1, "name the issuer");
    X509V3_CTX context{};
    X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
    extensions.emplace_back(NID_subject_key_identifier, "hash");
    if (&issuer != &certificate) extensions.emplace_back(NID_authority_key_identifier, "keyid");
    for (const auto& [id, value] : extensions) {
        const std::unique_ptr<X509_EXTENSION, Releaser<X509_EXTENSION_free>> extension{
            X509V3_EXT_conf_nid(nullptr, &context, id, value.c_str())};
        expect(extension && X509_add_ext(&certificate, extension.get(), -1) == 1, "add the extension " + value);
    }
    expect(X509_sign(&certificate, &issuer_key, EVP_sha256()) > 0, "sign a certificate");
    return pem_text([&](BIO* out) { return PEM_write_bio_X509(out, &certificate); });
}

}  // namespace

std::string new_token() {
    return random_hex<32>();
}

std::string new_key() {
    const KeyPtr key{EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256")};
    expect(key != nullptr, "make a key");
    return pem_text([&](BIO* out) {
        return PEM_write_bio_PrivateKey(out, key.get(), nullptr, nullptr, 0, nullptr, nullptr);
    });
}

// Two authorities are trusted at once during a replacement, and a verifier finds them by name.
std::string new_authority(const Pem& key) {
    const auto own_key = key_in(key);
    const auto authority =
        unsigned_certificate("conductord authority " + random_hex<4>(), *own_key, authority_days);
    return signed_pem(*authority,
                      {{NID_basic_constraints, "critical,CA:TRUE,pathlen:0"},
                       {NID_key_usage, "critical,keyCertSign,cRLSign"}},
                      *authority, *own_key);
}

std::string new_certificate(const Holder& holder, const Pem& key, const Pem& authority,
                            const Pem& authority_key) {
    const auto issuer = certificate_in(authority);
    const auto issuer_key = key_in(authority_key);
    if (X509_check_private_key(issuer.get(), issuer_key.get()) != 1)
        throw CommandError{authority_key.path + " is not the key of " + authority.path};
    if (has_expired(*issuer))
        throw CommandError{authority.path + " has expired",
                           "Make a new CA in another directory, with --replaces."};

    const auto certificate =
        unsigned_certificate(holder.name.substr(0, longest_common_name), *key_in(key), certificate_days);
    const auto* issuer_end = X509_get0_notAfter(issuer.get());
    if (ASN1_TIME_compare(issuer_end, X509_get0_notAfter(certificate.get())) < 0)
        expect(X509_set1_notAfter(certificate.get(), issuer_end) == 1, "set the period of a certificate");

    std::vector<std::string> names;
    if (is_plain_word(holder.name)) names.push_back("URI:conductord:" + holder.name);
    for (const auto& host : holder.hosts) names.push_back((is_address(host) ? "IP:" : "DNS:") + host);
    Extensions extensions{{NID_basic_constraints, "critical,CA:FALSE"},
                          {NID_key_usage, "critical,digitalSignature"},
                          {NID_ext_key_usage, holder.member ? "serverAuth,clientAuth" : "clientAuth"}};
    if (!names.empty()) extensions.emplace_back(NID_subject_alt_name, text::join(names, ","));
    return signed_pem(*certificate, std::move(extensions), *issuer, *issuer_key);
}

std::string why_unfit(const Holder& holder) {
    if (!is_plain_word(holder.name) && holder.name.size() > longest_common_name)
        return "an id of more than 64 bytes may have only letters, digits, dots, dashes and underscores";
    for (const auto& host : holder.hosts)
        if (!is_address(host) && !is_plain_word(host))
            return go_quote(host) + " is neither a host name nor an IP address; give it without a port";
    return {};
}

std::string why_outdated(const Pem& certificate, const Holder& holder, const Pem& key, const Pem& authority) {
    const auto own = certificate_in(certificate);
    if (X509_check_private_key(own.get(), key_in(key).get()) != 1) return "does not belong to " + key.path;
    if (X509_verify(own.get(), X509_get0_pubkey(certificate_in(authority).get())) != 1)
        return "was not issued by " + authority.path;
    if (has_expired(*own)) return "has expired";
    for (const auto& host : holder.hosts) {
        const int match = is_address(host) ? X509_check_ip_asc(own.get(), host.c_str(), 0)
                                           : X509_check_host(own.get(), host.data(), host.size(), 0, nullptr);
        if (match != 1) return "does not name the host " + host;
    }
    return {};
}

std::vector<std::string> certificates_in(const Pem& file) {
    std::vector<std::string> all;
    const auto reader = reader_of(file);
    while (const X509Ptr next{PEM_read_bio_X509(reader.get(), nullptr, nullptr, nullptr)})
        all.push_back(pem_text([&](BIO* out) { return PEM_write_bio_X509(out, next.get()); }));
    ERR_clear_error();  // the end of the file
    if (all.empty()) throw CommandError{file.path + " is not a PEM certificate"};
    return all;
}

bool is_older(const Pem& certificate, const Pem& other) {
    return ASN1_TIME_compare(X509_get0_notBefore(certificate_in(certificate).get()),
                             X509_get0_notBefore(certificate_in(other).get())) < 0;
}

bool is_trusted_by(const Pem& certificate, const Pem& authorities) {
    const auto chain = certificates_in(certificate);
    return std::ranges::any_of(certificates_in(authorities), [&](const std::string& authority) {
        const auto issuer = certificate_in({authorities.path, authority});
        return std::ranges::any_of(chain, [&](const std::string& one) {
            return X509_verify(certificate_in({certificate.path, one}).get(), X509_get0_pubkey(issuer.get())) ==
                   1;
        });
    });
}

}  // namespace conductor::conductorctl::secure
