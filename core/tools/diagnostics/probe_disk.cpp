#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <random>

#include "core/lib/base/json_write.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/tools/diagnostics/probes.hpp"

namespace conductor::diagnostics {

namespace {

/// With less free space the write test is left out, so that it cannot take space from the log.
constexpr std::uint64_t write_test_needs = std::uint64_t{64} << 20U;

int open_unnamed_file(const std::string& directory) {
    int file = ::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    if (file >= 0 || errno != EOPNOTSUPP) return file;
    auto name = directory + "/.write-test-XXXXXX";
    file = ::mkostemp(name.data(), O_CLOEXEC);
    if (file >= 0) ::unlink(name.c_str());
    return file;
}

Result<Duration> median_flush_time(const std::string& directory) {
    const auto last_error = [] { return boost::system::error_code{errno, boost::system::system_category()}; };
    std::vector<std::uint64_t> block(std::size_t{1} << 17U);
    std::ranges::generate(block, std::mt19937_64{std::random_device{}()});  // a file system may compress zeros
    const auto size = block.size() * sizeof(std::uint64_t);
    const int file = open_unnamed_file(directory);
    if (file < 0) return last_error();
    boost::system::error_code error;
    std::array<Duration, 5> times{};
    for (auto& time : times) {
        const auto start = now();
        errno = ENOSPC;  // the reason of a short write
        if (::write(file, block.data(), size) != static_cast<ssize_t>(size) || ::fdatasync(file) != 0) {
            error = last_error();
            break;
        }
        time = now() - start;
    }
    ::close(file);
    if (error) return error;
    std::ranges::sort(times);
    return times[times.size() / 2];
}

std::uint64_t bytes_below(const std::string& directory) {
    using Files = std::filesystem::recursive_directory_iterator;
    std::uint64_t sum = 0;
    std::error_code error;
    for (Files file{directory, error}; !error && file != Files{}; file.increment(error)) {
        std::error_code no_file;
        const auto size = file->file_size(no_file);
        if (!no_file) sum += size;
    }
    return sum;
}

}  // namespace

std::string probe_disk(const config::Settings& settings) {
    const auto directory = settings.raft.data_directory();
    json::Object out;
    std::vector<std::string> emergency;
    if (settings.values.text("raft.join") == "new") emergency.emplace_back("raft.join");
    for (const auto* option : {"raft.bootstrap", "storage.give-up-unreadable"})
        if (settings.values.flag(option)) emergency.emplace_back(option);
    out.add("emergency", emergency);
    std::error_code error;
    const auto space = std::filesystem::space(directory, error);
    if (error) return out.add("error", error.message()).text();
    out.add("freeBytes", space.available)
        .add("usedBytes", bytes_below(directory))
        .add("retainBytes", settings.values.count("storage.retain-bytes"));
    if (space.available < write_test_needs) return out.text();
    const auto time = median_flush_time(directory);
    if (!time) return out.add("error", time.error().message()).text();
    return out.add("flushMicros", *time / std::chrono::microseconds{1}).text();
}

}  // namespace conductor::diagnostics
