#include "core/tools/conductorctl/host/instance_user.hpp"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

#include <algorithm>
#include <boost/crc.hpp>
#include <fstream>
#include <utility>

#include "core/lib/base/text.hpp"
#include "core/plugin/process/account.hpp"
#include "core/tools/conductorctl/host/service.hpp"

namespace conductor::conductorctl {
namespace {

namespace fs = std::filesystem;

constexpr const char* shared_user = "conductord";

// systemd takes 31 characters, and useradd only some of those that an instance's name may have.
std::string user_name_of(const std::string& instance) {
    constexpr std::size_t longest = 20, kept_beside_checksum = 9;
    auto plain = text::lower(instance);
    std::ranges::replace(plain, '.', '-');
    if (plain == instance && plain.size() <= longest) return config::instance_user_prefix + plain;
    boost::crc_32_type checksum;
    checksum.process_bytes(instance.data(), instance.size());
    return text::concat(config::instance_user_prefix, plain.substr(0, kept_beside_checksum), "-",
                        std::to_string(checksum.checksum()));
}

/// Returns a line for each change.
std::string change_owner(const fs::path& directory, const std::string& from, const std::string& to) {
    return run_program(
        {"chown", "--recursive", "--no-dereference", "--changes", "--from=" + from, to, directory / ""});
}

bool hand_over(const std::vector<fs::path>& directories, const std::string& from, const std::string& to) {
    std::string changes;
    for (const auto& directory : directories)
        for (const std::string group : {"", ":"})
            if (fs::exists(directory)) changes += change_owner(directory, group + from, group + to);
    return !changes.empty();
}

// A backup or a volume from an earlier host has the numbers of that host, which here have no name or that of
// another account. The top of the tree shows them.
bool adopt(const fs::path& directory, const std::string& name, bool from_any_owner) {
    struct stat top{};
    if (::stat(directory.c_str(), &top) != 0) return false;
    const auto* user = ::getpwuid(top.st_uid);
    const auto* group = ::getgrgid(top.st_gid);
    std::string changes;
    for (const auto& [prefix, number, known] :
         {std::tuple{"", top.st_uid, user != nullptr ? user->pw_name : ""},
          std::tuple{":", top.st_gid, group != nullptr ? group->gr_name : ""}}) {
        const std::string_view owner{known};
        const bool was_ours = from_any_owner || owner.empty() || owner.starts_with(shared_user);
        if (number != 0 && owner != name && was_ours)
            changes +=
                change_owner(directory, text::concat(prefix, "+", std::to_string(number)), prefix + name);
    }
    return !changes.empty();
}

bool provide_file(const fs::path& path, const std::string& content) {
    if (const auto file = config::disk_files().read(path); file && file->text == content) return false;
    fs::create_directories(path.parent_path());
    const auto draft = path.string() + ".new";
    if (!(std::ofstream{draft} << content << std::flush)) throw CommandError{"cannot write " + draft};
    fs::rename(draft, path);
    return true;
}

void reload_units() {
    if (systemd_runs()) run_program({"systemctl", "daemon-reload"});
}

}  // namespace

InstanceUser::InstanceUser(config::PackagedChain chain)
    : chain_{std::move(chain)}, name_{user_name_of(chain_.instance)} {}

std::vector<fs::path> InstanceUser::drop_ins() const {
    return {"/etc/systemd/system/conductord.service.d/conductord-user-" + chain_.instance + ".conf",
            user_drop_in(chain_)};
}

bool InstanceUser::create() const {
    if (const auto account = plugin::account_named(name_)) {
        if (account->home == chain_.storage()) return false;
        throw CommandError{"the user " + name_ + " exists, but its home is not " + chain_.storage(),
                           "If it serves only this chain: usermod --home " + chain_.storage() + " " + name_};
    }
    run_program({"groupadd", "--system", "--force", name_});
    run_program({"useradd", "--system", "--gid", name_, "--home-dir", chain_.storage(), "--no-create-home",
                 "--shell", "/usr/sbin/nologin", name_});
    return true;
}

bool InstanceUser::take(const std::vector<fs::path>& directories, bool from_any_owner) const {
    bool changed = false;
    for (const auto& directory : directories) changed |= adopt(directory, name_, from_any_owner);
    return hand_over(directories, shared_user, name_) || changed;
}

bool InstanceUser::write_drop_ins() const {
    const std::string heading =
        "# Written by conductorctl instance create. Put your own settings into another file.\n";
    const auto files = drop_ins();
    // The plain unit owns the directory above the instance's data, and could otherwise rename that.
    const bool of_plain_unit =
        provide_file(files[0], heading + "[Service]\nInaccessiblePaths=-" + chain_.storage() + '\n');
    // The user cannot pass through the shared directories, so the service sees empty ones in their place.
    const bool own = provide_file(
        files[1],
        text::concat(heading, "[Service]\nUser=", name_, "\nGroup=", name_,
                     "\nTemporaryFileSystem=", config::packaged_configuration, ":ro ", config::packaged_storage,
                     ":ro\nBindReadOnlyPaths=", chain_.configuration(), " -", config::packaged_profiles, "\n"));
    reload_units();  // an earlier run may have been interrupted before this
    return of_plain_unit || own;
}

void InstanceUser::give_back(const std::vector<fs::path>& directories) const {
    for (const auto& file : drop_ins()) fs::remove(file);
    reload_units();
    hand_over(directories, name_, shared_user);
}

void InstanceUser::retire() const {
    const auto account = plugin::account_named(name_);
    if (!account || account->home != chain_.storage()) return;
    const auto neutral = "conductord_" + std::to_string(account->uid);
    if (::getgrnam(name_.c_str()) != nullptr) run_program({"groupmod", "--new-name", neutral, name_});
    run_program({"usermod", "--login", neutral, "--home", "/nonexistent", name_});
}

}  // namespace conductor::conductorctl
