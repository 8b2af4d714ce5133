#include "core/lib/auth/identity.hpp"

#include <openssl/crypto.h>

#include <algorithm>

#include "core/lib/auth/base64.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::auth {

namespace {

// Room for the longest token in Basic, beside any reasonable user.
constexpr std::size_t longest_field = 4 * longest_token;

// Compares with every line and selects without a branch.
const Credential* find_token(const std::vector<Credential>& credentials, std::string_view token) {
    const auto digest = digest_of(token);
    std::size_t found = 0;
    for (std::size_t i = 0; i < credentials.size(); ++i) {
        const bool equal = ::CRYPTO_memcmp(digest.data(), credentials[i].digest.data(), digest.size()) == 0;
        const std::size_t mask = std::size_t{0} - static_cast<std::size_t>(equal);
        found = (found & ~mask) | ((i + 1) & mask);
    }
    return found == 0 ? nullptr : &credentials[found - 1];
}

// The name goes into labels and into the line-based record of an override.
std::string printable_name(std::string_view name) {
    std::string out{name.substr(0, longest_name)};
    std::ranges::replace_if(out, [](char c) { return c < ' ' || c > '~'; }, '?');
    return out;
}

Roles roles_of_certificate(const std::vector<Credential>& credentials, const Proof& proof) {
    if (!proof.certificate) return {};
    // Not by name: a member whose id equals the name of an operator must not become one.
    if (proof.member) return Role::member;
    Roles roles;
    for (const auto& credential : credentials)
        if (credential.name == *proof.certificate) roles |= credential.role;
    return roles;
}

std::string fault_of(const Proof& proof, bool has_token) {
    if (has_token) return "the token is not in auth.file of this member";
    if (!proof.authorization.empty())
        return "the Authorization header has neither a bearer token nor a Basic password";
    if (proof.certificate)
        return "auth.file of this member has no line for the certificate's name " +
               printable_name(*proof.certificate);
    return "the request has no credential; send a token of auth.file as a bearer token, or as the password of "
           "the URL";
}

}  // namespace

std::optional<std::string> token_of(std::string_view authorization) {
    if (authorization.size() > longest_field) return std::nullopt;
    const auto field = text::trim(authorization);
    const auto scheme = text::lower(field.substr(0, field.find_first_of(" \t")));
    const auto value = text::trim(field.substr(scheme.size()));
    if (value.empty()) return std::nullopt;
    if (scheme == "bearer") return std::string{value};
    if (scheme != "basic") return std::nullopt;
    const auto pair = from_base64(value);
    if (!pair) return std::nullopt;
    const auto colon = std::min(pair->find(':'), pair->size());
    auto token = colon + 1 < pair->size() ? pair->substr(colon + 1) : pair->substr(0, colon);
    if (token.empty()) return std::nullopt;
    return token;
}

Identity identify(const std::vector<Credential>& credentials, const Proof& proof) {
    Identity caller;
    caller.roles = roles_of_certificate(credentials, proof);
    if (!caller.roles.empty()) caller.name = printable_name(proof.certificate.value_or(""));
    const auto token = token_of(proof.authorization);
    if (const auto* line = token ? find_token(credentials, *token) : nullptr) {
        // The audit line must name the credential that allows a change, and all members may share one token.
        const bool certificate_says_more =
            caller.roles.has(Role::admin) || (proof.member && line->role == Role::member);
        if (!certificate_says_more) caller.name = line->name;
        caller.roles |= line->role;
    }
    if (caller.roles.empty()) caller.fault = fault_of(proof, token.has_value());
    const auto names_client = [&](const Credential& line) {
        return line.name == proof.certificate && line.role != Role::member;
    };
    if (proof.member && caller.roles == Roles{Role::member} && std::ranges::any_of(credentials, names_client))
        caller.fault =
            "; its certificate allows serverAuth, so it counts as a member's and opens the Raft port";
    return caller;
}

std::string refusal_text(const Identity& caller, std::string_view what, Roles needed) {
    if (caller.roles.empty()) return "unauthorized: " + caller.fault;
    return text::concat("permission denied: ", what, " needs the role ", (needed | Role::admin).text(),
                        ", and ", caller.name, " has only ", caller.roles.text(" and "), caller.fault);
}

}  // namespace conductor::auth
