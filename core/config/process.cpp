// The real files and environment for load().
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "core/config/load.hpp"
#include "core/lib/base/masked_url.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/text_file.hpp"

extern "C" char** environ;

namespace conductor::config {
namespace {

constexpr std::size_t largest_file = std::size_t{16} * 1024 * 1024;

Result<FileText, ErrorText> read_disk(const std::string& path, std::size_t limit = largest_file) {
    errno = 0;
    std::ifstream in{path, std::ios::binary};
    if (!in) return ErrorText{text::lower(std::strerror(errno))};
    std::error_code error;
    if (std::filesystem::is_directory(path, error)) return ErrorText{"is a directory"};
    // Read in parts: a pipe or a device has no size, and may never end.
    std::string text;
    std::string part(std::size_t{64} * 1024, '\0');
    while (in.read(part.data(), static_cast<std::streamsize>(part.size())) || in.gcount() > 0) {
        text.append(part, 0, static_cast<std::size_t>(in.gcount()));
        if (text.size() > limit)
            return ErrorText{"larger than " +
                             (limit == largest_file ? "16 MiB" : std::to_string(limit >> 10U) + " KiB")};
    }
    if (in.bad()) return ErrorText{"read error"};
    return FileText{std::move(text)};
}

std::vector<std::string> list_disk(const std::string& directory) {
    std::vector<std::string> out;
    std::error_code error;
    for (std::filesystem::directory_iterator at{directory, error}, end; !error && at != end;
         at.increment(error))
        out.push_back(at->path().filename().string());
    return out;
}

}  // namespace

Files disk_files() {
    Files out;
    out.read = [](const std::string& path) { return read_disk(path); };
    out.exists = [](const std::string& path) {
        std::error_code error;
        return std::filesystem::symlink_status(path, error).type() != std::filesystem::file_type::not_found;
    };
    out.list = list_disk;
    return out;
}

Result<FileText, ErrorText> read_text_file(const std::string& path, std::size_t limit) {
    const auto bytes = read_disk(path, limit);
    if (!bytes) return ErrorText{masked_urls(path) + " cannot be read: " + bytes.error().text};
    auto file = text::as_text(bytes->text);
    if (!file) return ErrorText{path + ":" + file.error().text};
    return FileText{std::move(*file)};
}

std::string read_token(const std::string& path) {
    const auto file = read_disk(path);
    if (!file) return {};
    const auto content = text::without_byte_order_mark(file->text);
    return std::string{text::trim(content.substr(0, content.find('\n')))};
}

Environment process_environment() {
    Environment out;
    for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
        const std::string_view line{*at};
        const auto equals = line.find('=');
        if (equals != std::string_view::npos) out.emplace(line.substr(0, equals), line.substr(equals + 1));
    }
    return out;
}

}  // namespace conductor::config
