// `secure init`: writes the files that lock a cluster
// (docs/security.md#enable-mtls-and-tokens-on-a-running-cluster). It changes no member.
#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ostream>
#include <set>

#include "core/config/load.hpp"
#include "core/config/remedies.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/raft/transport/dial.hpp"
#include "core/tools/conductorctl/cluster/selection.hpp"
#include "core/tools/conductorctl/cluster/session.hpp"
#include "core/tools/conductorctl/commands.hpp"
#include "core/tools/conductorctl/secure/private_folder.hpp"
#include "core/tools/local_daemon/local_daemon.hpp"

namespace conductor::conductorctl::secure {
namespace {

/// Each is also the NAME of its line in auth.file. So the certificate named `operator` has that role.
constexpr std::array token_roles{"node", "batcher", "monitor", "member", "operator"};

/// Where the chain's files are on the members' hosts.
struct Destination {
    std::string directory;  ///< with a last slash
    std::string unit;

    [[nodiscard]] config::PackagedChain chain() const {
        return config::PackagedChain::of_file(directory + "conductord.toml");
    }
    /// For a shell on the member's host. Only there is it known whether an instance has a user of its own.
    [[nodiscard]] std::string group() const {
        return chain().instance.empty() ? "conductord" : "\"$(systemctl show -P Group " + unit + ")\"";
    }
};

// The tokens of one chain would stop another, so a folder stays with the chain for which it was made.
std::optional<Destination> recorded_destination(const Context& context) {
    const auto files = config::disk_files();
    const std::string heading{"# Belongs into "};
    for (const auto* folder : {"DIR", "--replaces"}) {
        if (!context.has(folder)) continue;
        const auto hosts = std::filesystem::path{context.value(folder)} / "hosts";
        for (const auto& id : files.list(hosts)) {
            const auto file = files.read(hosts / id / "security.toml");
            const auto begin = file ? file->text.find(heading) : std::string::npos;
            const auto end = file ? file->text.find("conf.d/", begin) : std::string::npos;
            if (end == std::string::npos) continue;
            Destination found{file->text.substr(begin + heading.size(), end - begin - heading.size()), {}};
            found.unit = found.chain().unit();
            return found;
        }
    }
    return std::nullopt;
}

// A laptop has no files of the chain, so a running member says which instance it is.
std::string config_of_members(Session& session) {
    for (const auto& member : session.cluster().members)
        if (member.conductord && member.takes_calls() && !member.foreign)
            return session.option_of(session.contact(member.id).conductor, "config");
    return {};
}

Destination destination_of(const Context& context, const std::string& reported_config) {
    auto chain = config::PackagedChain::of_file(reported_config);
    if (chain.instance.empty()) chain = context.packaged_chain();
    if (chain.instance.empty() && (context.is_typed("--env-file") || context.has("--config")))
        if (const auto own = context.local_daemon().settings.values.text("config"); !own.empty())
            return {std::filesystem::absolute(own).lexically_normal().remove_filename(), chain.unit()};
    return {chain.configuration(), chain.unit()};
}

std::string host_settings(const Destination& to) {
    const auto file = [&](const char* name) { return json::quote(to.directory + "security/" + name); };
    return "# Belongs into " + to.directory + "conf.d/. Apply a change with SIGHUP, or: systemctl reload " +
           to.unit + "\n[tls]\nmode = \"prefer\"\nca = " + file("ca.pem") + "\ncert = " + file("member.pem") +
           "\nkey = " + file("member.key") + "\n\n[auth]\nmode = \"warn\"\nfile = " + file("auth") + '\n';
}

using HostsById = std::map<std::string, std::set<std::string>>;

HostsById members_of_arguments(const Context& context) {
    HostsById out;
    for (const auto& word : context.list("ID=HOST")) {
        const auto equals = word.rfind('=');
        if (equals == 0 || equals == std::string::npos)
            throw CommandError{
                go_quote(masked_urls(word)) + " is not ID=HOST, such as seq-1=10.0.0.1", {}, exit_usage};
        auto& hosts = out[word.substr(0, equals)];
        hosts.emplace(word.substr(equals + 1));
    }
    return out;
}

HostsById members_of_cluster(const Context& context, Session& session) {
    session.include_local_peers();
    HostsById out;
    std::vector<std::string> errors;
    for (const auto& member : session.refresh().members) {
        if (member.foreign) continue;
        if (member.id == member.rpc) {  // it has not told its id
            if (!member.error.empty()) errors.push_back(member.rpc + ": " + member.error);
            continue;
        }
        auto& hosts = out[member.id];
        if (const auto raft = transport::split_address(member.address)) hosts.insert(raft->host);
        if (!member.rpc.empty()) hosts.insert(session.address_of(member.id).conductor.url.host);
        // A renewal must keep the names under which only clients reach the member.
        if (member.report)
            for (const auto& host : member.report->tls.hosts)
                if (why_unfit({member.id, true, {host}}).empty()) hosts.insert(host);
        // The local member is asked on loopback; the other members know its real address.
        for (const auto& other : session.cluster().members) {
            if (!other.report) continue;
            for (const auto& server : other.report->servers)
                if (const auto listed = http::read_endpoint(server.rpc, ""); listed && server.id == member.id)
                    hosts.insert(listed->url.host);
        }
    }
    if (!context.has("--rpc") && session.file().path.empty())
        for (const auto local = context.local_daemon(); const auto& peer : local.settings.peers.rpc)
            if (const auto listed = http::read_endpoint(peer.url, ""); listed && out.contains(peer.id))
                out[peer.id].insert(listed->url.host);
    if (out.empty() || (session.cluster().voters() == 0 && !errors.empty()))
        throw CommandError{"the members are unknown" + (errors.empty() ? "" : ": " + text::join(errors, "; ")),
                           "Name a running member with --rpc URL, or each member as ID=HOST."};
    return out;
}

bool is_folder_name(const std::string& id) {
    return id != "." && id != ".." && id.find('/') == std::string::npos;
}

/// The hosts of the member's last certificate, as an earlier run has recorded them.
void add_recorded_hosts(const std::filesystem::path& folder, const std::string& id,
                        std::set<std::string>& hosts) {
    const auto path = folder / "hosts" / id / "names";
    if (std::error_code unreadable; !is_folder_name(id) || !std::filesystem::exists(path, unreadable)) return;
    const auto record = read_whole_file(path);
    for (const auto line : text::split(record.text, '\n'))
        if (const auto host = text::trim(line, " \t\r"); !host.empty()) hosts.emplace(host);
}

std::vector<Holder> wanted_members(const Context& context, HostsById members) {
    std::vector<Holder> out;
    for (auto& [id, hosts] : members) {
        for (const auto* folder : {"DIR", "--replaces"})
            if (context.has(folder)) add_recorded_hosts(context.value(folder), id, hosts);
        hosts.insert({"localhost", "127.0.0.1", "::1"});
        Holder holder{id, true};
        for (const auto& host : hosts) holder.hosts.push_back(host.substr(0, host.find('%')));  // no IPv6 zone
        auto problem = why_unfit(holder);
        if (!is_folder_name(id)) problem = "an id must be the name of a directory";
        if (!problem.empty()) throw CommandError{masked_urls(go_quote(id) + ": " + problem), {}, exit_usage};
        out.push_back(std::move(holder));
    }
    return out;
}

std::string token_in(const std::filesystem::path& path) {
    const auto file = read_whole_file(path);
    auto token = config::read_token(file.path);
    if (token.empty() || token.find_first_of(" \t") != std::string::npos)
        throw CommandError{file.path + " must have one token, without spaces, in its first line"};
    return token;
}

/// What a new authority takes over from the folder of the old one.
struct Predecessor {
    explicit Predecessor(const std::filesystem::path& folder) : authority{read_whole_file(folder / "ca.pem")} {
        for (const auto* role : token_roles) tokens[role] = token_in(folder / "tokens" / role);
    }
    Pem authority;
    std::map<std::string, std::string> tokens;
};

class Init {
public:
    Init(const std::string& path, std::optional<Predecessor> old, Destination to)
        : folder_{path}, old_{std::move(old)}, to_{std::move(to)} {}

    void provide_all(const std::vector<Holder>& members) {
        provide_tokens();
        // A key without its certificate is the work of a run that was killed. The key of an existing authority
        // may be kept elsewhere until a certificate is needed.
        authority_ =
            folder_.provide("ca.pem", [this] { return new_authority(folder_.provide("ca.key", new_key)); });
        if (old_) {
            if (old_->authority.text == authority_.text)
                throw CommandError{"--replaces names the directory's own CA", "Name a new directory.",
                                   exit_usage};
            folder_.provide("ca-both.pem", [this] { return authority_.text + '\n' + old_->authority.text; });
        }
        provide_certificate("operator", {"operator"});
        for (const auto& member : members) provide_host(member);
    }

    [[nodiscard]] const std::vector<std::string>& written() const { return folder_.written(); }
    [[nodiscard]] const Destination& destination() const { return to_; }
    /// Existing files that no longer fit.
    [[nodiscard]] const std::vector<std::string>& outdated() const { return outdated_; }

private:
    void provide_tokens() {
        credentials_ = "# NAME ROLE TOKEN\n";
        for (const std::string role : token_roles) {
            const auto file = folder_.provide(
                "tokens/" + role, [&] { return (old_ ? old_->tokens.at(role) : new_token()) + '\n'; });
            const auto token = token_in(file.path);
            if (old_ && old_->tokens.at(role) != token)
                outdated_.push_back(file.path + " is not the token of --replaces");
            credentials_ += text::join(std::vector{role, role, token}, " ") + '\n';
        }
    }

    void provide_certificate(const std::string& stem, const Holder& holder) {
        if (folder_.has(stem + ".pem") && !folder_.has(stem + ".key")) return;  // the key has moved to its host
        const auto key = folder_.provide(stem + ".key", new_key);
        const auto certificate = folder_.provide(stem + ".pem", [&] {
            return new_certificate(holder, key, authority_, read_whole_file(folder_.path("ca.key")));
        });
        if (const auto why = why_outdated(certificate, holder, key, authority_); !why.empty())
            outdated_.push_back(certificate.path + " " + why);
    }

    void provide_copy(const std::string& name, const std::string& content, const std::string& source) {
        if (const auto file = folder_.provide(name, [&] { return content; }); file.text != content)
            outdated_.push_back(file.path + " differs from " + folder_.path(source).string());
    }

    void provide_host(const Holder& member) {
        const auto host = "hosts/" + member.name + "/";
        // Apart from the certificate, because a renewal begins with deleting that.
        const auto names = text::join(member.hosts, "\n") + '\n';
        if (folder_.provide(host + "names", [&names] { return std::string{names}; }).text != names &&
            !folder_.has(host + "member.pem"))
            folder_.replace(host + "names", names);
        provide_certificate(host + "member", member);
        provide_copy(host + "ca.pem", authority_.text, "ca.pem");
        if (folder_.has("ca-both.pem"))
            provide_copy(host + "ca-both.pem", read_whole_file(folder_.path("ca-both.pem")).text,
                         "ca-both.pem");
        provide_copy(host + "auth", credentials_, "tokens");
        folder_.provide(host + "security.toml", [this] { return host_settings(to_); });
    }

    PrivateFolder folder_;
    std::optional<Predecessor> old_;
    Destination to_;
    Pem authority_;
    std::string credentials_;
    std::vector<std::string> outdated_;
};

json::Array array_of(const std::vector<std::string>& texts) {
    json::Array out;
    for (const auto& item : texts) out.add(item);
    return out;
}

// Only the files of this run are named. The settings lower both modes, so a host that has them keeps its own.
std::string install_advice(const std::filesystem::path& hosts, const std::vector<Holder>& members,
                           const Init& init) {
    const auto was_written = [&](const char* name) {
        return std::ranges::any_of(members, [&](const Holder& member) {
            return std::ranges::count(init.written(), (hosts / member.name / name).string()) > 0;
        });
    };
    std::string files;
    for (const auto* name : {"ca.pem", "member.pem", "member.key", "auth"})
        if (was_written(name)) files += text::concat(" ", name);
    if (files.empty()) return "No host needs a new file.\n";
    const auto security = cluster_view::shell_word(init.destination().directory + "security");
    const auto settings = cluster_view::shell_word(init.destination().directory + "conf.d");
    if (config::in_container())
        return "Mount each member's directory at " + security +
               ", readable by the container's user. Put its security.toml into " + settings +
               " unless one is there, and run in the container: " + config::remedies().reload + "\n";
    const std::string install = " sudo install -D -m 640 -g " + init.destination().group() + " -t ";
    auto advice =
        "Copy each written directory to its host, and run in it:\n " + install + security + files + "\n";
    if (was_written("security.toml"))
        return advice + "  sudo test -e " + settings + "/security.toml ||" + install + settings +
               " security.toml\n  sudo systemctl reload " + init.destination().unit + "\n";
    if (was_written("auth"))
        advice +=
            "That withdraws a renewed token at once. If clients still use it, first add only its new line.\n";
    return advice;
}

void print_outcome(const Context& context, const std::vector<Holder>& members, const Init& init) {
    if (context.json()) {
        context.out << json::Object{}
                           .add("written", array_of(init.written()))
                           .add("outdated", array_of(init.outdated()))
                           .text()
                    << '\n';
        return;
    }
    const auto hosts = std::filesystem::path{context.value("DIR")} / "hosts";
    Table table{{"id", "folder", "state", "hosts"}};
    for (const auto& member : members) {
        const auto folder = (hosts / member.name).string();
        const bool changed = std::ranges::any_of(
            init.written(), [&](const std::string& path) { return path.starts_with(folder + "/"); });
        table.add({member.name, folder, changed ? "written" : "kept", text::join(member.hosts, " ")});
    }
    context.out << table.text(context.color) << '\n';
    for (const auto& problem : init.outdated())
        context.out << "Outdated: " << cluster_view::printable(problem)
                    << ". Delete it, and repeat this command.\n";
    if (init.written().empty()) {
        context.out << "Nothing to do: every file exists.\n";
        return;
    }
    context.out << "Done: no member was changed. "
                << (context.has("--replaces")
                        ? "Every member must trust ca-both.pem before the first one gets its new certificate.\n"
                        : install_advice(hosts, members, init))
                << "The next steps are in security.md of the manual.\n";
}

}  // namespace
}  // namespace conductor::conductorctl::secure

namespace conductor::conductorctl {

int secure_init(const Context& context) {
    for (const auto* name : {"DIR", "--replaces"})
        if (context.has(name) && context.value(name).empty())
            throw CommandError{std::string{name} + " is empty", {}, exit_usage};
    if (context.value("DIR").find('=') != std::string::npos)
        throw CommandError{"the directory must come before ID=HOST", "conductorctl secure init --help",
                           exit_usage};
    const auto recorded = secure::recorded_destination(context);
    auto asking = context;
    if (recorded && !selects_chain(context) && config::disk_files().exists(recorded->chain().env_file()) &&
        !recorded->chain().instance.empty())
        select_local_chain(asking, recorded->chain());
    std::optional<Session> session;
    if (!context.has("ID=HOST")) session.emplace(asking);
    const auto members = secure::wanted_members(context, session ? secure::members_of_cluster(asking, *session)
                                                                 : secure::members_of_arguments(context));
    const auto reported = session ? secure::config_of_members(*session) : "";
    const auto selected = secure::destination_of(asking, reported);
    const bool is_certain =
        !selected.chain().instance.empty() || reported.starts_with(config::packaged_configuration);
    if (recorded && is_certain && recorded->unit != selected.unit)
        throw CommandError{
            "the directory has the files of " + recorded->unit + ", but the command selects " + selected.unit,
            "Select that chain with --network, or name a new directory.", exit_usage};
    auto destination = recorded.value_or(selected);
    std::optional<secure::Predecessor> old;
    if (context.has("--replaces")) old.emplace(context.value("--replaces"));
    secure::Init init{context.value("DIR"), std::move(old), std::move(destination)};
    init.provide_all(members);
    secure::print_outcome(context, members, init);
    return init.outdated().empty() ? exit_ok : exit_degraded;
}

}  // namespace conductor::conductorctl
