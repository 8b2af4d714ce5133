#include "core/lib/tls/x509.hpp"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <string_view>
#include <vector>

#include "core/lib/base/go_text.hpp"
#include "core/lib/runtime/errno_text.hpp"

namespace conductor::tls {

namespace {

using CalendarTime = std::chrono::system_clock::time_point;

// sk_X509_value() and its relatives without their C-style casts.
template <class T, class Stack>
std::vector<T*> items_of(const Stack* stack) {
    const auto* const untyped = reinterpret_cast<const OPENSSL_STACK*>(stack);
    std::vector<T*> items;
    items.reserve(static_cast<std::size_t>(std::max(0, ::OPENSSL_sk_num(untyped))));
    for (int i = 0; i < ::OPENSSL_sk_num(untyped); ++i)
        items.push_back(static_cast<T*>(::OPENSSL_sk_value(untyped, i)));
    return items;
}

// Keeps a null character, so that `a\0b` does not pass for `a`.
std::string utf8_of(const ASN1_STRING* text) {
    unsigned char* bytes = nullptr;
    const int size = ::ASN1_STRING_to_UTF8(&bytes, text);
    if (size < 0) return {};
    std::string result{reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size)};
    ::CRYPTO_free(bytes, __FILE__, __LINE__);
    return result;
}

std::string common_name(const X509_NAME* name) {
    const int index = ::X509_NAME_get_index_by_NID(name, NID_commonName, -1);
    return index < 0 ? "" : utf8_of(::X509_NAME_ENTRY_get_data(::X509_NAME_get_entry(name, index)));
}

Owned<GENERAL_NAMES, ::GENERAL_NAMES_free> alternative_names(const X509* certificate) {
    return Owned<GENERAL_NAMES, ::GENERAL_NAMES_free>{
        static_cast<GENERAL_NAMES*>(::X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr))};
}

std::string holder_name(const X509* certificate) {
    constexpr std::string_view scheme = "conductord:";
    const auto names = alternative_names(certificate);
    for (const auto* name : items_of<GENERAL_NAME>(names.get())) {
        if (name->type != GEN_URI) continue;
        const auto uri = utf8_of(name->d.uniformResourceIdentifier);
        if (uri.starts_with(scheme)) return uri.substr(scheme.size());
    }
    return common_name(::X509_get_subject_name(certificate));
}

// Without the extension, OpenSSL reports all usages.
bool allows_both_sides(X509* certificate) {
    constexpr std::uint32_t both = XKU_SSL_SERVER | XKU_SSL_CLIENT;
    return (::X509_get_extended_key_usage(certificate) & both) == both;
}

// A stranger chooses the names in a certificate that fails.
std::string quoted_name(const std::string& name) {
    return go_quote(name.substr(0, 128));
}

std::string why_unverified(X509_STORE_CTX* check) {
    const int code = ::X509_STORE_CTX_get_error(check);
    std::string general = ::X509_verify_cert_error_string(code);
    auto* const culprit = ::X509_STORE_CTX_get_current_cert(check);
    if (culprit == nullptr) return general;
    const bool is_authority = ::X509_STORE_CTX_get_error_depth(check) > 0;
    const auto subject = (is_authority ? "the CA " : "") + quoted_name(holder_name(culprit));
    const auto with = [&](const std::string& detail) { return general + " (" + subject + detail + ")"; };
    switch (code) {
        case X509_V_ERR_CERT_HAS_EXPIRED:
            return with(" was valid until " + time_text(::X509_get0_notAfter(culprit)));
        case X509_V_ERR_CERT_NOT_YET_VALID:
            return with(" is valid from " + time_text(::X509_get0_notBefore(culprit)) + "; compare the clocks");
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
        case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
        case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
        case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
        case X509_V_ERR_CERT_SIGNATURE_FAILURE:  // a trusted authority has the same name and another key
            return with(" is signed by the unknown CA " +
                        quoted_name(common_name(::X509_get_issuer_name(culprit))));
        case X509_V_ERR_INVALID_PURPOSE: {
            const auto usage = ::X509_get_extended_key_usage(culprit);
            if ((usage & XKU_SSL_CLIENT) == 0) return with(" lacks the extended key usage clientAuth");
            if ((usage & XKU_SSL_SERVER) == 0) return with(" has a client's certificate, without serverAuth");
            return with(" has a key usage that does not allow TLS");
        }
        default:
            return general;
    }
}

}  // namespace

std::string take_openssl_error() {
    const auto code = ::ERR_get_error();
    ::ERR_clear_error();
    if (::ERR_GET_LIB(code) == ERR_LIB_SYS)
        return errno_text({::ERR_GET_REASON(code), boost::system::system_category()});
    const char* text = code == 0 ? nullptr : ::ERR_reason_error_string(code);
    return text == nullptr ? "unknown error" : text;
}

CalendarTime expiry_of(const X509* certificate) {
    std::tm parts{};
    if (::ASN1_TIME_to_tm(::X509_get0_notAfter(certificate), &parts) != 1) return {};
    // The year 9999 means "never", and would overflow the clock.
    constexpr std::time_t year_2200 = 7'258'118'400;
    return std::chrono::system_clock::from_time_t(std::clamp<std::time_t>(::timegm(&parts), 0, year_2200));
}

std::chrono::seconds lifetime_of(const X509* certificate) {
    int days = 0, seconds = 0;
    ::ASN1_TIME_diff(&days, &seconds, ::X509_get0_notBefore(certificate), ::X509_get0_notAfter(certificate));
    return std::chrono::days{days} + std::chrono::seconds{seconds};
}

std::vector<std::string> hosts_of(const X509* certificate) {
    std::vector<std::string> hosts;
    const auto names = alternative_names(certificate);
    for (const auto* name : items_of<GENERAL_NAME>(names.get())) {
        if (name->type == GEN_DNS) hosts.push_back(utf8_of(name->d.dNSName));
        if (name->type != GEN_IPADD) continue;
        const auto size = ::ASN1_STRING_length(name->d.iPAddress);
        std::array<char, INET6_ADDRSTRLEN> text{};
        if ((size == 4 || size == 16) &&
            ::inet_ntop(size == 4 ? AF_INET : AF_INET6, ::ASN1_STRING_get0_data(name->d.iPAddress), text.data(),
                        text.size()) != nullptr)
            hosts.emplace_back(text.data());
    }
    return hosts;
}

std::string time_text(const ASN1_TIME* time) {
    std::tm parts{};
    if (::ASN1_TIME_to_tm(time, &parts) != 1) return "an invalid time";
    std::array<char, 40> text{};
    return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &parts)};
}

Certificate describe(X509* certificate) {
    return {holder_name(certificate), allows_both_sides(certificate), expiry_of(certificate),
            lifetime_of(certificate)};
}

Result<Verified, ErrorText> verify(X509_STORE_CTX* check) {
    if (::X509_verify_cert(check) != 1) return ErrorText{why_unverified(check)};
    const auto chain = items_of<X509>(::X509_STORE_CTX_get0_chain(check));
    Verified found{describe(chain.front()), expiry_of(chain.back()), lifetime_of(chain.back())};
    for (std::size_t i = 1; i < chain.size(); ++i) {
        if (expiry_of(chain[i]) < found.authority_expires) found.authority_lifetime = lifetime_of(chain[i]);
        found.authority_expires = std::min(found.authority_expires, expiry_of(chain[i]));
        // An authority that is limited to clients cannot make a member.
        found.holder.member = found.holder.member && allows_both_sides(chain[i]);
    }
    return found;
}

Result<Verified, ErrorText> verify(X509_STORE* authorities, X509* certificate, STACK_OF(X509) * chain,
                                   int purpose) {
    const Owned<X509_STORE_CTX, ::X509_STORE_CTX_free> check{::X509_STORE_CTX_new()};
    if (!check || ::X509_STORE_CTX_init(check.get(), authorities, certificate, chain) != 1 ||
        ::X509_STORE_CTX_set_purpose(check.get(), purpose) != 1)
        return ErrorText{take_openssl_error()};
    auto outcome = verify(check.get());
    ::ERR_clear_error();
    return outcome;
}

namespace {

// A bundle may hold an authority beside its renewal, which has the same name and key. OpenSSL takes the first
// one that is valid, so the chain is traced again for the time after that one's end.
Verified with_renewals(Verified found, X509_STORE* authorities, X509* certificate, STACK_OF(X509) * chain) {
    while (true) {
        const Owned<X509_STORE_CTX, ::X509_STORE_CTX_free> check{::X509_STORE_CTX_new()};
        if (!check || ::X509_STORE_CTX_init(check.get(), authorities, certificate, chain) != 1) return found;
        ::X509_STORE_CTX_set_time(check.get(), 0,
                                  std::chrono::system_clock::to_time_t(found.authority_expires) + 1);
        ::X509_STORE_CTX_set_verify_cb(check.get(), [](int good, X509_STORE_CTX* state) {
            const bool holder_has_expired = ::X509_STORE_CTX_get_error_depth(state) == 0 &&
                                            ::X509_STORE_CTX_get_error(state) == X509_V_ERR_CERT_HAS_EXPIRED;
            return holder_has_expired ? 1 : good;
        });
        const auto later = verify(check.get());
        ::ERR_clear_error();
        if (!later || later->authority_expires <= found.authority_expires) return found;
        found = *later;
    }
}

}  // namespace

std::optional<Verified> trace_to_authority(X509_STORE* authorities, X509* certificate, STACK_OF(X509) * chain) {
    // The first pass prefers an authority that is valid now, as a handshake does.
    for (const unsigned long flags : {0UL, static_cast<unsigned long>(X509_V_FLAG_NO_CHECK_TIME)}) {
        const Owned<X509_STORE_CTX, ::X509_STORE_CTX_free> check{::X509_STORE_CTX_new()};
        if (!check || ::X509_STORE_CTX_init(check.get(), authorities, certificate, chain) != 1) break;
        ::X509_STORE_CTX_set_flags(check.get(), flags);
        const auto verified = verify(check.get());
        ::ERR_clear_error();
        if (verified) return with_renewals(*verified, authorities, certificate, chain);
    }
    return std::nullopt;
}

}  // namespace conductor::tls
