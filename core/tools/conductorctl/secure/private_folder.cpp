#include "core/tools/conductorctl/secure/private_folder.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <system_error>

#include "core/config/load.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/cluster_view/cluster.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl::secure {
namespace {

namespace fs = std::filesystem;

CommandError system_failure(const char* step, const fs::path& path, int error = errno) {
    return CommandError{std::string{step} + " " + path.string() + ": " +
                        text::lower(std::generic_category().message(error))};
}

void make_folder(const fs::path& path) {
    if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) throw system_failure("create", path);
}

void write_and_flush(const fs::path& path, std::string_view content) {
    const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (file < 0) throw system_failure("create", path);
    while (!content.empty()) {
        const auto count = ::write(file, content.data(), content.size());
        if (count <= 0) break;
        content.remove_prefix(static_cast<std::size_t>(count));
    }
    const bool stored = content.empty() && ::fsync(file) == 0;
    const int error = errno;
    ::close(file);
    if (!stored) throw system_failure("write", path, error);
}

// Without it, a power cut could keep a certificate and lose its key.
void flush_folder(const fs::path& path) {
    const int folder = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) throw system_failure("open", path);
    const bool stored = ::fsync(folder) == 0 || errno == EINVAL;
    const int error = errno;
    ::close(folder);
    if (!stored) throw system_failure("flush", path, error);
}

// A folder with other content may be shared on purpose, so its mode is not changed.
void require_private(const fs::path& root) {
    struct stat status{};
    if (::stat(root.c_str(), &status) != 0) throw system_failure("open", root);
    if (!S_ISDIR(status.st_mode)) throw system_failure("open", root, ENOTDIR);
    if (status.st_uid != ::geteuid())
        throw CommandError{root.string() + " belongs to another user", "Run the command as that user."};
    if ((status.st_mode & 077U) == 0) return;
    std::error_code ignored;
    if (!fs::is_empty(root, ignored))
        throw CommandError{"other users have access to " + root.string(),
                           "Name a new directory, or: chmod 700 " + cluster_view::shell_word(root.string())};
    if (::chmod(root.c_str(), 0700) != 0) throw system_failure("chmod", root);
}

}  // namespace

Pem read_whole_file(const fs::path& path) {
    auto file = config::disk_files().read(path.string());
    if (!file) throw CommandError{"open " + path.string() + ": " + file.error().text};
    return {path.string(), std::move(file->text)};
}

PrivateFolder::PrivateFolder(fs::path root) : root_{std::move(root)} {
    make_folder(root_);
    require_private(root_);
    lock_ = ::open(path(".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock_ < 0) throw system_failure("create", path(".lock"));
    if (::flock(lock_, LOCK_EX | LOCK_NB) == 0) return;
    const int error = errno;
    ::close(lock_);
    if (error == EWOULDBLOCK) throw CommandError{"another secure init is writing to " + root_.string()};
    throw system_failure("lock", root_, error);
}

PrivateFolder::~PrivateFolder() {
    ::close(lock_);
}

bool PrivateFolder::has(const std::string& name) const {
    struct stat status{};
    if (::lstat(path(name).c_str(), &status) == 0) return true;
    if (errno != ENOENT) throw system_failure("open", path(name));
    return false;
}

Pem PrivateFolder::provide(const std::string& name, const std::function<std::string()>& make) {
    if (has(name)) return read_whole_file(path(name));
    Pem file{path(name).string(), make()};
    replace(name, file.text);
    written_.push_back(file.path);
    return file;
}

void PrivateFolder::replace(const std::string& name, const std::string& content) const {
    auto folder = root_;
    for (const auto& part : fs::path{name}.parent_path()) make_folder(folder /= part);
    const auto unfinished = path(".unfinished");
    ::unlink(unfinished.c_str());  // left by a run that was killed
    write_and_flush(unfinished, content);
    if (std::rename(unfinished.c_str(), path(name).c_str()) != 0) throw system_failure("create", path(name));
    flush_folder(folder);
}

}  // namespace conductor::conductorctl::secure
