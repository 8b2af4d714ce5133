#include "core/plugin/process/account.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <climits>
#include <system_error>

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
    if (::setgroups(account.groups.size(), account.groups.data()) != 0 || ::setgid(account.gid) != 0 ||
        ::setuid(account.uid) != 0) {
        const auto why = std::generic_category().message(errno);
        return ErrorText{"cannot become " + account.shown() + ": " + why};
    }
    ::prctl(PR_SET_PDEATHSIG, death_signal);
    return {};
}

}  // namespace conductor::plugin
