#include "core/daemon/control/state_files.hpp"

#include <cerrno>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <utility>
#include <vector>

#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {

namespace {

constexpr std::size_t longest_setting = std::size_t{64} << 10U;
constexpr Duration last_write_limit = std::chrono::seconds{1};

}  // namespace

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

struct StateFiles::Writer {
    Writer(storage::FileSystem& used, std::string path) : files{used}, directory{std::move(path)} {}
    void write_pending();
    [[nodiscard]] bool write(const std::string& name, const std::optional<std::string>& text) const;

    storage::FileSystem& files;
    const std::string directory;
    std::mutex mutex;  // guards the members below; never held during a disk call
    std::map<std::string, std::optional<std::string>> pending;
    std::set<std::string> unsaved;  // the names that wait, are being written, or have failed
    std::condition_variable woken;
    bool writing{false};
    bool ended{false};
};

// The thread starts now, because a handover saves state also when the limit of tasks is exhausted.
StateFiles::StateFiles(storage::FileSystem& files, std::string directory)
    : writer_{std::make_shared<Writer>(files, std::move(directory))} {
    std::thread{[writer = writer_] { writer->write_pending(); }}.detach();  // tidy: see idle()
}

StateFiles::~StateFiles() {
    const auto deadline = now() + last_write_limit;
    while (!StateFiles::idle() && now() < deadline) std::this_thread::sleep_for(std::chrono::milliseconds{1});
    const std::lock_guard lock{writer_->mutex};
    writer_->ended = true;
    writer_->woken.notify_one();
}

std::optional<std::string> StateFiles::read(const std::string& name) {
    std::vector<std::uint8_t> bytes(longest_setting);
    const auto file = writer_->files.open(writer_->directory + "/" + name, storage::OpenMode::read);
    // A wrong `raft.storage.dir` must not count as an override.
    const auto why = file ? 0 : file.error().code;
    if (why == ENOENT || why == ENOTDIR || why == ENAMETOOLONG) return std::nullopt;
    if (!file) return std::string{};  // the file may exist, so the setting stays in force
    const auto size = storage::read_all(**file, 0, bytes);
    if (!size) return std::string{};
    return std::string{as_text({bytes.data(), *size})};
}

void StateFiles::store(const std::string& name, std::optional<std::string> text) {
    const std::lock_guard lock{writer_->mutex};
    writer_->pending[name] = std::move(text);
    writer_->unsaved.insert(name);
    writer_->writing = true;
    writer_->woken.notify_one();
}

bool StateFiles::idle() const {
    const std::lock_guard lock{writer_->mutex};
    return !writer_->writing;
}

bool StateFiles::lacks(const std::string& name) const {
    const std::lock_guard lock{writer_->mutex};
    return writer_->unsaved.contains(name);
}

void StateFiles::Writer::write_pending() {
    std::unique_lock lock{mutex};
    // The callers save only a change, so a write that has met a full disk is repeated here.
    decltype(pending) failed;
    while (true) {
        writing = !pending.empty();
        woken.wait_for(lock, std::chrono::seconds{30}, [this] { return !pending.empty() || ended; });
        if (pending.empty() && ended) return;
        auto batch = std::exchange(pending, {});
        batch.merge(std::exchange(failed, {}));
        writing = !batch.empty();
        lock.unlock();
        for (const bool exists : {true, false})
            for (const auto& [name, text] : batch)
                if (text.has_value() == exists && !write(name, text)) failed.emplace(name, text);
        lock.lock();
        std::erase_if(unsaved,
                      [&](const auto& name) { return !pending.contains(name) && !failed.contains(name); });
    }
}

bool StateFiles::Writer::write(const std::string& name, const std::optional<std::string>& text) const {
    auto result = text ? write_setting(files, directory, name, *text) : files.unlink(directory + "/" + name);
    if (!text && !result && result.error().code == ENOENT) return true;
    if (!text && result) result = files.sync_directory(directory);
    if (result) return true;
    logging::error(text ? "cannot save the operator's setting, a restart will lose it"
                        : "cannot remove the operator's setting, a restart will restore it",
                   {{"order", name}, {"err", storage::to_string(result.error())}, {"event", "order_not_kept"}});
    return false;
}

}  // namespace conductor::daemon
