#include "core/raft/takeover/go_store.hpp"

#include <boost/endian/conversion.hpp>
#include <cerrno>

#include "core/raft/storage/directory.hpp"
#include "core/raft/takeover/bolt_format.hpp"
#include "core/raft/takeover/ownership.hpp"
#include "core/raft/wire/entry.hpp"

namespace conductor::takeover {
namespace {

constexpr std::uint64_t longest_address = 300;
constexpr std::uint64_t largest_entry = 1U << 30U;

// If op-conductor was killed in its first start, this file may be missing or empty.
consensus::HardState read_vote(FileSystem& files, const std::string& path) {
    consensus::HardState vote;
    auto opened = files.open(path, OpenMode::read);
    if (!opened && opened.error().code == ENOENT) return vote;
    const auto file = must(std::move(opened));
    if (must(file->size()) == 0) return vote;
    for (const auto& [key, value] : read_bucket(*file, go_name::votes)) {
        if (key == go_name::vote_candidate && value.bytes <= longest_address)
            vote.vote_candidate = as_text(read_range(*file, value).span());
        else if ((key == go_name::term || key == go_name::vote_term) && value.bytes == sizeof(std::uint64_t))
            (key == go_name::term ? vote.term : vote.vote_term) =
                Term{boost::endian::load_big_u64(read_range(*file, value).data())};
        else
            damaged(path, "a record is neither a term nor a vote");
    }
    if (vote.vote_term > vote.term || vote.term > Term{INT64_MAX}) damaged(path, "its terms are impossible");
    return vote;
}

}  // namespace

GoStore::GoStore(FileSystem& files, const std::string& directory)
    : log_{must(files.open(path_in(directory, storage::go_log_file), OpenMode::read))},
      vote_{read_vote(files, path_in(directory, storage::go_vote_file))},
      snapshot_{read_go_snapshot(files, directory)} {
    if (vote_.term != Term{} || must(log_->size()) > 0) records_ = read_bucket(*log_, go_name::entries);
    if (vote_.term < std::max(covered().term, Term{records_.empty() ? 0U : 1U}))
        damaged(path_in(directory, storage::go_vote_file), "it is missing, or older than the log");
    auto index = covered().index.value();
    std::erase_if(records_, [last = bolt::big_endian(index)](const BoltRecord& record) {
        return record.key.size() == last.size() && record.key <= last;
    });
    for (const auto& record : records_)
        if (record.key != bolt::big_endian(++index) || record.value.bytes > largest_entry)
            damaged(log_->path(), "neither the log nor a snapshot has entry " + std::to_string(index));
}

void GoStore::read_entries(const std::function<void(const consensus::Entry&)>& take) const {
    consensus::Position last{Term{1}, covered().index};
    std::optional<bool> superseded;
    for (const auto& record : records_) {
        const auto entry = wire::decode_entry(read_range(*log_, record.value));
        const auto which = "entry " + std::to_string(last.index.next().value());
        if (!entry) damaged(log_->path(), which + " does not decode: " + entry.error().text);
        const auto& at = entry->position;
        // hashicorp/raft keeps the uncommitted entries of an earlier term when it installs a leader's snapshot.
        if (!superseded) superseded = at.term < covered().term;
        if (at.index != last.index.next() || at.term < last.term || at.term > vote_.term ||
            superseded != (at.term < covered().term))
            damaged(log_->path(), which + " has a wrong index or term");
        last = at;
        if (!*superseded) take(*entry);
    }
}

}  // namespace conductor::takeover
