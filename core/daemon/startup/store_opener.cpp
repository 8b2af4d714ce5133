#include "core/daemon/startup/store_opener.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>

#include "core/config/remedies.hpp"
#include "core/daemon/startup/storage_remedy.hpp"
#include "core/lib/resources/needed_thread.hpp"
#include "core/lib/runtime/clock.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/storage/directory.hpp"
#include "core/raft/storage/identity_file.hpp"
#include "core/raft/storage/volume.hpp"
#include "core/raft/storage/vote_file.hpp"
#include "core/raft/takeover/takeover.hpp"

namespace conductor::daemon {

using namespace std::chrono_literals;

namespace {

// systemd's sandbox shows a sound volume as a read-only file system.
StoreOpener::Opened with_remedy(StoreOpener::Opened store, const std::filesystem::path& directory) {
    if (store || store.error().code != storage::StoreErrc::not_permitted) return store;
    auto error = store.error();
    error.text += "; " + read_only_volume_advice(directory).value_or(
                             config::storage_advice(directory.parent_path().string()));
    return error;
}

}  // namespace

StoreOpener::StoreOpener(boost::asio::io_context& core, storage::FileSystem& files,
                         storage::StoreOptions options, ServerId member, Duration lock_wait,
                         std::function<void(Opened)> done)
    : files_{files},
      options_{std::move(options)},
      identity_{std::move(member)},
      thread_{start_needed_thread([this, &core, lock_wait, done = std::move(done)] {
          auto store = identify(open(lock_wait));
          const auto opened = std::make_shared<Opened>(with_remedy(std::move(store), options_.directory));
          boost::asio::post(core, [opened, done] { done(std::move(*opened)); });
          ended_.set_value();
      })} {}

StoreOpener::~StoreOpener() {
    stopping_.store(true);
    if (thread_.joinable()) thread_.join();
}

bool StoreOpener::stop(std::chrono::milliseconds limit) {
    stopping_.store(true);
    if (ended_.get_future().wait_for(limit) != std::future_status::ready) return false;
    thread_.join();  // if another thread hangs, the daemon exits without running the destructor
    return true;
}

Result<void, storage::StoreError> StoreOpener::take_over() {
    auto next_line = Instant::min();
    const auto progress = [&](std::uint64_t copied, std::uint64_t total) {
        if (now() >= next_line) {
            logging::info("taking over op-conductor's data", {{"dir", options_.directory},
                                                              {"copied_mib", copied >> 20U},
                                                              {"total_mib", total >> 20U},
                                                              {"event", "takeover"}});
            next_line = now() + 2s;
        }
        return !stopping_.load();
    };
    const auto taken = takeover::take_over(files_, storage::fit_to_volume(files_, options_).options,
                                           identity_.member, progress);
    if (!taken) return taken.error();
    if (*taken)
        logging::info("took over op-conductor's data; conductorctl revert gives it back",
                      {{"dir", options_.directory}, {"event", "takeover_done"}});
    return {};
}

StoreOpener::Opened StoreOpener::try_open() {
    if (const auto taken = take_over(); !taken) return taken.error();
    const auto fit = storage::fit_to_volume(files_, options_);  // now with the space that op-conductor had
    auto opened = storage::LogStore::open(files_, fit.options);
    if (!opened) return opened;
    options_ = fit.options;
    if (fit.too_small)
        logging::warn("the volume is too small for storage.retain-bytes, keeping fewer blocks in the log",
                      {{"dir", options_.directory},
                       {"volume_mib", fit.capacity >> 20U},
                       {"log_may_take_mib", fit.wanted >> 20U},
                       {"event", "volume_small"}});
    return opened;
}

StoreOpener::Opened StoreOpener::open(Duration lock_wait) {
    std::error_code ignored;
    for (std::filesystem::path path = options_.directory;
         path.has_relative_path() &&
         std::filesystem::symlink_status(path, ignored).type() == std::filesystem::file_type::not_found;
         path = path.parent_path())
        created_.push_back(path);

    const auto until = now() + lock_wait;
    for (bool first = true;; first = false) {
        auto opened = try_open();
        if (opened || opened.error().code != storage::StoreErrc::locked) return opened;
        created_.clear();  // the other process created them
        if (now() >= until || stopping_.load()) return opened;
        if (first)
            logging::warn("storage directory is held by another process, waiting",
                          {{"err", opened.error().text}});
        std::this_thread::sleep_for(100ms);
    }
}

// A full volume must not keep a member from starting: the store can free space only once it runs.
StoreOpener::Opened StoreOpener::identify(Opened store) {
    if (!store) return store;
    const auto stored = storage::read_identity(files_, options_.directory, identity_.member);
    if (!stored) return stored.error();
    if (*stored) {
        identity_ = **stored;
    } else if (const auto written = storage::write_identity(files_, options_.directory, identity_); !written) {
        if (written.error().code != storage::StoreErrc::no_space) return written.error();
        logging::error("cannot save the identity of this member",
                       {{"err", written.error().text}, {"event", "identity_unsaved"}});
    }
    if (const auto marked = takeover::keep_op_conductor_out(files_, options_.directory); !marked) {
        if (marked.error().code != storage::StoreErrc::no_space) return marked.error();
        logging::warn("cannot write the notice that keeps op-conductor out, the next start tries again",
                      {{"err", marked.error().text}});
    }
    return store;
}

// True if the store is blank, or holds only the bootstrap of a cluster without blocks and other members.
bool StoreOpener::is_unused() const {
    const auto vote = storage::VoteFile::read(files_, options_.directory);
    if (!vote) return false;
    if (!*vote || (*vote)->state.term == Term{}) return true;
    const auto store = storage::LogStore::open(files_, options_);
    if (!store) return false;
    const auto& stored = (*store)->recovered();
    const auto is_bootstrap = [this](const consensus::EntryFacts& entry) {
        if (!entry.configuration) return entry.type == consensus::EntryType::noop;
        const auto& servers = entry.configuration->servers;
        return servers.size() == 1 && servers.front().id.text() == created_.front().filename().string();
    };
    return !stored.snapshot && !stored.entries.empty() && std::ranges::all_of(stored.entries, is_bootstrap);
}

void StoreOpener::remove_unused_directory() {
    if (created_.empty() || !is_unused()) return;
    // This process may still hold the lock, through a store that was opened and never used.
    const auto lock = storage::lock_directory(files_, options_.directory);
    if (!lock && lock.error().code == storage::StoreErrc::locked &&
        !storage::lock_names_this_process(files_, options_.directory))
        return;
    // After the rename such a store cannot create further spares, and a crash cannot leave half a directory.
    const auto discarded = options_.directory + ".discarded";
    std::error_code ignored;
    if (files_.rename(options_.directory, discarded)) std::filesystem::remove_all(discarded, ignored);
    for (const auto& path : created_) (void)files_.remove_directory(path.string());  // only if empty
}

}  // namespace conductor::daemon
