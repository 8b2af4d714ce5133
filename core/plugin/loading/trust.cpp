#include "core/plugin/loading/trust.hpp"

#include <openssl/evp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <deque>
#include <fstream>
#include <memory>
#include <vector>

#include "core/lib/base/hex.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::plugin {
namespace {

namespace fs = std::filesystem;

// Quotes for a shell, so that the operator can paste the suggested command.
std::string quoted(const fs::path& path) {
    return "'" + text::join(text::split(path.native(), '\''), R"('\'')") + "'";
}

ErrorText refusal(const fs::path& path, const std::string& rule, const std::string& command) {
    return {path.string() + ": " + rule + "; fix it with: " + command + " " + quoted(path)};
}

Result<struct ::stat, ErrorText> status_of(const fs::path& path) {
    struct ::stat st{};
    if (::stat(path.c_str(), &st) != 0) return ErrorText{path.string() + ": " + std::strerror(errno)};
    return st;
}

/// The advice for a path that must not be changed, such as /tmp or a home directory.
ErrorText install_elsewhere(const fs::path& directory, const std::string& problem) {
    return {directory.string() + ": " + problem +
            "; install the library as root in /usr/local/lib/conductord/plugins, or set plugins.trust = "
            "\"user\" for development"};
}

Result<void, ErrorText> check_owner(const fs::path& path, const struct ::stat& st, Trust trust) {
    if (st.st_uid == 0) return {};
    if (trust == Trust::user && st.st_uid == ::geteuid()) return {};
    if (trust == Trust::root && S_ISDIR(st.st_mode))
        return install_elsewhere(path, "is owned by uid " + std::to_string(st.st_uid) + ", not by root");
    return refusal(path, "is owned by uid " + std::to_string(st.st_uid) + ", not by root", "chown root:root");
}

Result<void, ErrorText> check_directories(fs::path directory, Trust trust) {
    for (;; directory = directory.parent_path()) {
        const auto st = status_of(directory);
        if (!st) return st.error();
        if (const auto owner = check_owner(directory, *st, trust); !owner) return owner;
        const bool sticky = (st->st_mode & S_ISVTX) != 0;
        const bool shared = (st->st_mode & (S_IWGRP | S_IWOTH)) != 0;
        const std::string problem = "a directory above the library is writable by group or others";
        if (shared && !sticky) return refusal(directory, problem, "chmod go-w");
        if (shared && trust == Trust::root) return install_elsewhere(directory, problem);
        if (directory == directory.root_path()) return {};
    }
}

Result<void, ErrorText> check_file(const fs::path& file, const struct ::stat& st, Trust trust) {
    if (!S_ISREG(st.st_mode)) return ErrorText{file.string() + ": not a regular file"};
    if (const auto owner = check_owner(file, st, trust); !owner) return owner;
    if ((st.st_mode & (S_ISUID | S_ISGID)) != 0)
        return refusal(file, "has set-uid or set-gid bits", "chmod u-s,g-s");
    if ((st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
        return refusal(file, "is writable by group or others", "chmod go-w");
    return {};
}

constexpr int links_limit = 40;  // the kernel's limit

// Resolves `named` one component at a time and checks each symbolic link. A user who can replace any link on
// the path controls which file is loaded.
Result<fs::path, ErrorText> resolve_checked(const fs::path& named, Trust trust) {
    std::deque<fs::path> ahead{named.begin(), named.end()};
    fs::path at{"/"};
    int links = 0;
    while (!ahead.empty()) {
        const auto step = std::move(ahead.front());
        ahead.pop_front();
        if (step.empty() || step == "." || step == "/") continue;
        if (step == "..") {
            // A user who can replace this directory by a link controls where `..` leads.
            if (const auto good = check_directories(at, trust); !good) return good.error();
            at = at.parent_path();
            continue;
        }
        const auto next = at / step;
        struct ::stat st{};
        if (::lstat(next.c_str(), &st) != 0) return ErrorText{named.string() + ": " + std::strerror(errno)};
        if (!S_ISLNK(st.st_mode)) {
            at = next;
            continue;
        }
        if (++links > links_limit) return ErrorText{named.string() + ": " + std::strerror(ELOOP)};
        if (const auto owner = check_owner(next, st, trust); !owner) return owner.error();
        if (const auto good = check_directories(at, trust); !good) return good.error();
        std::error_code error;
        const auto target = fs::read_symlink(next, error);
        if (error) return ErrorText{next.string() + ": " + error.message()};
        ahead.insert(ahead.begin(), target.begin(), target.end());
        if (target.is_absolute()) at = "/";
    }
    return {boost::system::in_place_value, std::move(at)};
}

}  // namespace

Result<void, ErrorText> check_trust(const fs::path& file, Trust trust) {
    std::error_code error;
    const auto real = resolve_checked(fs::absolute(file, error), trust);
    if (!real) return real.error();
    const auto st = status_of(*real);
    if (!st) return st.error();
    // Directories first: if the library has to move, changing the file would not help.
    if (auto good = check_directories(real->parent_path(), trust); !good) return good;
    return check_file(*real, *st, trust);
}

Result<void, ErrorText> check_bundled(const fs::path& file, const fs::path& executable) {
    std::error_code error;
    const auto real = fs::canonical(file, error);
    if (error) return ErrorText{file.string() + ": " + error.message()};
    const auto program = fs::canonical(executable, error);
    if (error) return ErrorText{executable.string() + ": " + error.message()};
    const auto program_st = status_of(program);
    if (!program_st) return program_st.error();

    const auto prefix = program.parent_path().parent_path();
    const auto as_program = [&](const fs::path& path) -> Result<void, ErrorText> {
        const auto st = status_of(path);
        if (!st) return st.error();
        if (st->st_uid != 0 && st->st_uid != program_st->st_uid)
            return refusal(path,
                           "is owned by uid " + std::to_string(st->st_uid) + ", not as " + program.string(),
                           "chown --reference=" + quoted(program));
        const auto open_to = st->st_mode & (S_IWGRP | S_IWOTH);
        if ((st->st_mode & S_ISVTX) != 0 && (open_to & ~program_st->st_mode) != 0)
            return install_elsewhere(path, "is a shared directory");
        if ((open_to & ~program_st->st_mode) != 0)
            return refusal(path, "may be written to by more users than " + program.string(), "chmod go-w");
        return {};
    };

    const auto st = status_of(real);
    if (!st) return st.error();
    if (!S_ISREG(st->st_mode)) return ErrorText{real.string() + ": not a regular file"};
    if ((st->st_mode & (S_ISUID | S_ISGID)) != 0)
        return refusal(real, "has set-uid or set-gid bits", "chmod u-s,g-s");
    for (auto path = real; path != prefix && path != path.root_path(); path = path.parent_path())
        if (const auto good = as_program(path); !good) return good;
    return {};
}

Result<void, ErrorText> check_sha256(const fs::path& file, std::string_view sha256) {
    std::ifstream in{file, std::ios::binary};
    const std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> digest{EVP_MD_CTX_new(), &EVP_MD_CTX_free};
    if (!in || !digest || EVP_DigestInit_ex(digest.get(), EVP_sha256(), nullptr) != 1)
        return ErrorText{file.string() + ": cannot be read for its sha256"};
    std::vector<char> chunk(std::size_t{64} * 1024);
    while (in.read(chunk.data(), static_cast<std::streamsize>(chunk.size())) || in.gcount() > 0)
        EVP_DigestUpdate(digest.get(), chunk.data(), static_cast<std::size_t>(in.gcount()));
    std::array<std::uint8_t, 32> sum{};
    EVP_DigestFinal_ex(digest.get(), sum.data(), nullptr);

    const auto wanted = from_hex(sha256);
    if (wanted && std::ranges::equal(*wanted, sum)) return {};
    return ErrorText{file.string() + ": its sha256 is " + hex(sum) + ", the configuration says " +
                     std::string(sha256)};
}

}  // namespace conductor::plugin
