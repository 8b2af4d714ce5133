#include "core/plugin/process/account.hpp"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <climits>
#include <system_error>

#include "core/config/packaged_chain.hpp"

namespace conductor::plugin {
namespace {

constexpr gid_t no_group = 65534;

Account account_of(const passwd& entry) {
    Account out{entry.pw_uid, entry.pw_gid, std::vector<gid_t>(NGROUPS_MAX), entry.pw_name, entry.pw_dir};
    int count = NGROUPS_MAX;
    if (::getgrouplist(out.name.c_str(), out.gid, out.groups.data(), &count) < 0) count = 0;
    out.groups.resize(static_cast<std::size_t>(count));
    return out;
}

Account account_of(uid_t uid, gid_t gid_if_unknown) {
    const auto* entry = ::getpwuid(uid);
    return entry != nullptr ? account_of(*entry) : Account{uid, gid_if_unknown};
}

/// Replaces `shared` by an empty directory that has only those of `kept` which exist.
bool show_only(const char* shared, const std::vector<std::string>& kept) {
    std::vector<std::pair<std::string, int>> sources;
    for (const auto& path : kept)
        if (const int source = ::open(path.c_str(), O_PATH | O_CLOEXEC); source >= 0)
            sources.emplace_back(path, source);
    bool shown = ::mount("tmpfs", shared, "tmpfs", MS_NOSUID | MS_NODEV, "mode=755") == 0;
    for (const auto& [path, source] : sources) {
        const auto link = "/proc/self/fd/" + std::to_string(source);
        shown = shown && ::mkdir(path.c_str(), 0) == 0 &&
                ::mount(link.c_str(), path.c_str(), nullptr, MS_BIND | MS_REC, nullptr) == 0;
        ::close(source);
    }
    return shown;
}

// The user of an instance cannot pass through the directories that all chains share. The group that can would
// also open the plain unit's keys. So this thread and its later ones get the view that the service has.
bool see_as_instance(const Account& account) {
    const config::PackagedChain chain{std::filesystem::path{account.home}.filename()};
    if (!account.name.starts_with(config::instance_user_prefix) || account.home != chain.storage()) return true;
    return ::unshare(CLONE_NEWNS) == 0 && ::mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) == 0 &&
           show_only(config::packaged_configuration, {chain.configuration(), config::packaged_profiles}) &&
           show_only(config::packaged_storage, {chain.storage()});
}

}  // namespace

std::string Account::shown() const {
    return name.empty() ? "uid " + std::to_string(uid) : "user " + name;
}

std::optional<Account> account_named(const std::string& name) {
    const auto* entry = ::getpwnam(name.c_str());
    return entry != nullptr ? std::optional{account_of(*entry)} : std::nullopt;
}

Account own_account() {
    return account_of(::geteuid(), ::getegid());
}

std::optional<Account> owner_unless_root(const std::filesystem::path& file) {
    struct stat status{};
    if (::stat(file.c_str(), &status) != 0 || status.st_uid == 0) return std::nullopt;
    // `chown UID` leaves root's group on a file, which does not make the owner a member of it.
    return account_of(status.st_uid, status.st_gid == 0 ? no_group : status.st_gid);
}

Result<void, ErrorText> become(const Account& account) {
    if (::geteuid() != 0) return {};
    int death_signal = 0;  // the kernel clears it when the user changes
    ::prctl(PR_GET_PDEATHSIG, &death_signal);
    if (!see_as_instance(account) || ::setgroups(account.groups.size(), account.groups.data()) != 0 ||
        ::setgid(account.gid) != 0 || ::setuid(account.uid) != 0) {
        const auto why = std::generic_category().message(errno);
        return ErrorText{"cannot become " + account.shown() + ": " + why};
    }
    ::prctl(PR_SET_PDEATHSIG, death_signal);
    return {};
}

}  // namespace conductor::plugin
