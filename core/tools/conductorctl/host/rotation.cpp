#include "core/tools/conductorctl/host/rotation.hpp"

#include <algorithm>
#include <fstream>

#include "core/lib/auth/policy.hpp"
#include "core/lib/base/hex.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/conductorctl/cluster/chain_runs.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/secure/issuer.hpp"

namespace conductor::conductorctl {
namespace {

using secure::Pem;

constexpr auto record_name = "installed";
constexpr auto use_newest = "Name the newest folder of this member.";
constexpr auto first_without_flag = "First run the command without --drop-old on every host.";

std::vector<auth::Credential> credentials_in(const Pem& file) {
    auto read = auth::read_credentials(file.text, file.path);
    if (!read) throw CommandError{text::join(read.error(), "; ")};
    return std::move(*read);
}

std::string line_of(const auth::Credential& credential) {
    return text::concat(credential.name, " ", auth::to_text(credential.role), " ", credential.token, "\n");
}

std::string digest_line(const std::string& secret) {
    return to_hex(BlockHash{auth::digest_of(secret)}) + '\n';
}

std::string with_line_end(const std::string& content) {
    return content.empty() || content.ends_with('\n') ? content : content + '\n';
}

class Rounds {
public:
    Rounds(const Context& context, ChainFiles& planned, const LocalChain& chain)
        : context_{context},
          planned_{planned},
          chain_{chain},
          folder_{chain.place.configuration() + "security/"},
          drops_old_{context.has("--drop-old")} {
        // The record of an old backup lacks what came later.
        const auto record = present(record_name) ? present(record_name) : offered(record_name);
        installed_ = record ? record->text : "";
    }

    // A secret that was installed and is gone has been withdrawn, also if that was done by hand.
    void record_secrets() {
        if (!offered("auth") && !offered("ca.pem") && !offered(record_name)) return;
        for (const auto& tokens : {present("auth"), offered("auth")})
            if (const auto read = auth::read_credentials(tokens ? tokens->text : "", {}))
                for (const auto& one : *read) record(one.token);
        for (const auto& authorities : {present("ca.pem"), offered("ca.pem")})
            if (authorities)
                std::ranges::for_each(secure::certificates_in(*authorities),
                                      [&](const auto& one) { record(one); });
        install(record_name, installed_);
    }

    void rotate_tokens() {
        const auto wanted = offered("auth"), old = present("auth");
        if (!wanted || !old || wanted->text == old->text) return;
        const auto wanted_lines = credentials_in(*wanted), old_lines = credentials_in(*old);
        const auto has = [](const auto& lines, const auth::Credential& one) {
            return std::ranges::contains(lines, one.token, &auth::Credential::token);
        };
        // The daemon calls the others with its first token, so the new ones come last.
        std::string added;
        for (const auto& one : wanted_lines) {
            const auto same = std::ranges::find(old_lines, one.token, &auth::Credential::token);
            if (same != old_lines.end() && same->role != one.role)
                throw CommandError{"the token of " + one.name + " has another role in the folder",
                                   "Give that role a new token, or edit " + old->path + " too."};
            if (same != old_lines.end()) continue;
            require_not_withdrawn(one.token, "token of " + one.name);
            if (drops_old_)
                throw CommandError{"this member lacks the new token of " + one.name, first_without_flag};
            added += line_of(one);
        }
        auto result = added.empty() ? old->text : with_line_end(old->text) + added;
        for (auto one = old_lines.begin(); one != old_lines.end(); ++one) {
            // A name that the folder lacks is the operator's own.
            if (has(wanted_lines, *one) ||
                !std::ranges::contains(wanted_lines, one->name, &auth::Credential::name))
                continue;
            if (!drops_old_) {
                planned_.notes.push_back("The old token of " + one->name + " stays valid until --drop-old.");
                continue;
            }
            const auto succeeds_it = [&](const auto& later) {
                return later.name == one->name && has(wanted_lines, later);
            };
            if (std::none_of(one, old_lines.end(), succeeds_it))
                throw CommandError{"the folder lacks the newer token of " + one->name, use_newest};
            result = without_line(result, one->token);
        }
        install("auth", result);
    }

    void rotate_authority() {
        const auto wanted = offered("ca.pem"), old = present("ca.pem"), both = offered("ca-both.pem");
        planned_.files.erase(folder_ + "ca-both.pem");
        const bool waits = holds_certificate_back(old);
        if (!wanted || !old || wanted->text == old->text) return;
        const auto wanted_ones = secure::certificates_in(*wanted), old_ones = secure::certificates_in(*old);
        const auto is_trusted = [&](const std::string& one) { return std::ranges::contains(old_ones, one); };
        if (std::ranges::none_of(both ? secure::certificates_in(*both) : wanted_ones, is_trusted) &&
            std::ranges::none_of(wanted_ones, is_trusted))
            throw CommandError{"the CA of the folder is not this chain's, and does not replace it", use_newest};
        auto result = old->text;
        for (const auto& one : wanted_ones) {
            if (is_trusted(one)) continue;
            require_not_withdrawn(one, "CA");
            result = with_line_end(result).append(one);
        }
        if (drops_old_ && (waits || result != old->text))
            throw CommandError{"this member does not have its new certificate yet", first_without_flag};
        // A round adds its CA last, and a folder from before that round must not withdraw it.
        const auto is_newer = [&](const auto& one) { return !secure::is_older({old->path, one}, *wanted); };
        const auto drops_newer = [&](const auto& one) {
            return !std::ranges::contains(wanted_ones, one) && is_newer(one);
        };
        if (drops_old_ && drops_newer(old_ones.back()))
            throw CommandError{"the folder lacks the newer CA", use_newest};
        if (!drops_old_ && !waits && wanted_ones.size() < old_ones.size())
            planned_.notes.emplace_back("The old CA stays trusted until --drop-old.");
        if (!drops_old_) install("ca.pem", result);
    }

private:
    /// Returns whether the folder's certificate has to wait for another round.
    bool holds_certificate_back(const std::optional<Pem>& authorities) {
        const auto wanted = offered("member.pem"), old = present("member.pem");
        if (!wanted || !old || wanted->text == old->text || !authorities) return false;
        if (secure::is_older(*wanted, *old))
            throw CommandError{"the certificate of the folder is older than the present one", use_newest};
        const bool is_trusted = secure::is_trusted_by(*wanted, *authorities);
        if (is_trusted && same_issuer(*wanted, *old)) return false;
        const auto doubter =
            is_trusted && !drops_old_ ? member_that_rejects(*wanted, *authorities) : "this member";
        if (doubter.empty()) return false;
        planned_.files.erase(folder_ + "member.pem");
        planned_.files.erase(folder_ + "member.key");
        planned_.notes.push_back("The new certificate waits, because " + doubter +
                                 " has not accepted it yet. Run this on every host, and then again.");
        return true;
    }

    // A playbook may repeat the first round on one host before the others have had it.
    [[nodiscard]] std::string member_that_rejects(const Pem& certificate, const Pem& authorities) const {
        const auto& settings = chain_.daemon.settings;
        const auto key = offered("member.key") ? offered("member.key") : present("member.key");
        if (settings.values.text("tls.mode") == "off" || !key) return {};
        const ScratchFolder scratch;
        const auto pair = scratch.path() / "member.pem";
        std::ofstream{pair} << with_line_end(certificate.text) << key->text;
        for (const auto& peer : settings.peers.rpc) {
            if (peer.id == settings.raft.server_id) continue;
            ChainRun run{context_, peer.id};
            run.context.values = {
                {"--rpc", {"https" + peer.url.substr(std::min(peer.url.find("://"), peer.url.size()))}},
                {"--cert", {authorities.path}},
                {"--client-cert", {pair}}};
            Session session{run.context};
            if (!session.call(session.first_contact().conductor, "conductor_paused")) return peer.id;
        }
        return {};
    }

    [[nodiscard]] bool same_issuer(const Pem& wanted, const Pem& old) const {
        const auto authority = offered("ca.pem");
        return !authority ||
               secure::is_trusted_by(wanted, *authority) == secure::is_trusted_by(old, *authority);
    }

    static std::string without_line(const std::string& content, const std::string& token) {
        std::string out;
        for (const auto line : text::split(text::trim(content, "\n"), '\n'))
            if (!text::trim(line, " \t\r").ends_with(token)) out.append(line).append("\n");
        return out;
    }

    [[nodiscard]] std::optional<Pem> offered(const std::string& name) const {
        const auto found = planned_.files.find(folder_ + name);
        return found == planned_.files.end() ? std::nullopt : std::optional{Pem{name, found->second.text}};
    }
    [[nodiscard]] std::optional<Pem> present(const std::string& name) const {
        const auto file = config::disk_files().read(folder_ + name);
        return file ? std::optional{Pem{folder_ + name, file->text}} : std::nullopt;
    }
    void install(const std::string& name, const std::string& content) {
        planned_.files[folder_ + name] = {content};
    }

    // Otherwise an old folder would make a leaked secret valid again.
    void require_not_withdrawn(const std::string& secret, const std::string& what) const {
        if (installed_.contains(digest_line(secret)))
            throw CommandError{"the folder has a withdrawn " + what, use_newest};
    }
    void record(const std::string& secret) {
        if (const auto line = digest_line(secret); !installed_.contains(line)) installed_ += line;
    }

    const Context& context_;
    ChainFiles& planned_;
    const LocalChain& chain_;
    std::string folder_;
    bool drops_old_;
    std::string installed_;  ///< the digest of each token and CA that the member has had, one on each line
};

}  // namespace

void keep_rounds(const Context& context, ChainFiles& planned, const LocalChain& chain) {
    Rounds rounds{context, planned, chain};
    rounds.rotate_authority();
    rounds.rotate_tokens();
    rounds.record_secrets();
}

}  // namespace conductor::conductorctl
