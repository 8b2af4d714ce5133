#include "core/daemon/operator/override_record.hpp"

#include <cerrno>
#include <thread>
#include <vector>

#include "core/lib/base/text.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr std::string_view since_key{"since_unix_ms "};
constexpr std::string_view until_key{"until_unix_ms "};
constexpr std::string_view by_key{"by "};
constexpr std::string_view reason_key{"reason "};
/// Each is a line of its own if it is true.
constexpr std::pair<std::string_view, bool OverrideRecord::*> record_flags[]{
    {"drained", &OverrideRecord::drained},
    {"after_override", &OverrideRecord::after_override},
    {"sequenced", &OverrideRecord::sequenced},
    {"needs_probe", &OverrideRecord::needs_probe},
    {"called_back", &OverrideRecord::called_back}};
constexpr std::size_t longest_setting = std::size_t{64} << 10U;

std::string line(std::string_view key, OverrideRecord::Wall when) {
    return std::string{key} + std::to_string(when.time_since_epoch().count()) + "\n";
}

std::optional<OverrideRecord::Wall> wall_of(std::string_view digits) {
    const auto value = text::to_integer<std::int64_t>(digits);
    if (!value || *value < 0) return std::nullopt;
    return OverrideRecord::Wall{std::chrono::milliseconds{*value}};
}

}  // namespace

std::string to_text(const OverrideRecord& record) {
    std::string out;
    if (record.since) out += line(since_key, *record.since);
    if (record.until) out += line(until_key, *record.until);
    if (!record.by.empty()) out.append(by_key).append(record.by).append("\n");
    if (!record.reason.empty()) out.append(reason_key).append(record.reason).append("\n");
    for (const auto& [word, flag] : record_flags)
        if (record.*flag) out.append(word).append("\n");
    return out;
}

OverrideRecord parse_record(std::string_view text) {
    OverrideRecord record;
    for (const auto entry : text::split(text, '\n')) {
        if (entry.starts_with(since_key)) record.since = wall_of(entry.substr(since_key.size()));
        if (entry.starts_with(until_key)) record.until = wall_of(entry.substr(until_key.size()));
        if (entry.starts_with(by_key)) record.by = entry.substr(by_key.size());
        if (entry.starts_with(reason_key)) record.reason = entry.substr(reason_key.size());
        for (const auto& [word, flag] : record_flags)
            if (entry == word) record.*flag = true;
    }
    return record;
}

storage::FileResult<void> write_setting(storage::FileSystem& files, const std::string& directory,
                                        const std::string& name, const std::string& text) {
    const auto path = directory + "/" + name;
    const auto draft = path + ".new";
    if (auto created = files.make_directory(directory); !created) return created;
    auto file = files.open(draft, storage::OpenMode::create_new);
    if (!file) return file.error();
    if (auto written = storage::write_all(**file, 0, byte_view(text)); !written) return written;
    if (auto synced = (*file)->sync(); !synced) return synced;
    if (auto renamed = files.rename(draft, path); !renamed) return renamed;
    return files.sync_directory(directory);
}

std::optional<std::string> find_setting(storage::FileSystem& files, const std::string& directory,
                                        const std::string& name) {
    std::vector<std::uint8_t> bytes(longest_setting);
    const auto file = files.open(directory + "/" + name, storage::OpenMode::read);
    // A wrong `raft.storage.dir` must not count as an override.
    const auto why = file ? 0 : file.error().code;
    if (why == ENOENT || why == ENOTDIR || why == ENAMETOOLONG) return std::nullopt;
    if (!file) return std::string{};  // the file may exist, so the setting stays in force
    const auto size = storage::read_all(**file, 0, bytes);
    if (!size) return std::string{};
    return std::string{as_text({bytes.data(), *size})};
}

void OverrideWriter::store(const std::string& name, std::optional<std::string> text) {
    const std::lock_guard lock{mutex_};
    pending_[name] = std::move(text);
    if (std::exchange(writing_, true)) return;
    std::thread{[self = shared_from_this()] { self->write_pending(); }}.detach();  // tidy: see idle()
}

bool OverrideWriter::idle() const {
    const std::lock_guard lock{mutex_};
    return !writing_;
}

void OverrideWriter::write_pending() {
    std::unique_lock lock{mutex_};
    while (!pending_.empty()) {
        const auto batch = std::exchange(pending_, {});
        lock.unlock();
        // Removals come last: the pause that follows an override must be on disk before the override is gone.
        for (const bool exists : {true, false})
            for (const auto& [name, text] : batch)
                if (text.has_value() == exists) write(name, text);
        lock.lock();
    }
    writing_ = false;
}

void OverrideWriter::write(const std::string& name, const std::optional<std::string>& text) {
    auto result =
        text ? write_setting(files_, directory_, name, *text) : files_.unlink(directory_ + "/" + name);
    if (!text && !result && result.error().code == ENOENT) return;
    if (!text && result) result = files_.sync_directory(directory_);
    if (result) return;
    logging::error(text ? "cannot save the operator's setting, a restart will lose it"
                        : "cannot remove the operator's setting, a restart will restore it",
                   {{"order", name}, {"err", storage::to_string(result.error())}, {"event", "order_not_kept"}});
}

}  // namespace conductor::daemon
