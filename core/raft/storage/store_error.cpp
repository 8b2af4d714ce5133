#include "core/raft/storage/store_error.hpp"

#include <cerrno>

#include "core/raft/storage/format.hpp"

namespace conductor::storage {

StoreError store_error(const FileError& error) {
    auto code = StoreErrc::io;
    if (error.code == ENOSPC || error.code == EDQUOT) code = StoreErrc::no_space;
    if (error.code == EACCES || error.code == EPERM || error.code == EROFS) code = StoreErrc::not_permitted;
    return {code, error.path, to_string(error)};
}

bool is_transient(const FileError& error) {
    return error.code == EMFILE || error.code == ENFILE || error.code == ENOMEM;
}

StoreError data_lost(StoreErrc code, const std::string& path, const std::string& cause) {
    // Without a leader nothing refills the member, and these files may hold the only copy of the newest blocks.
    constexpr auto remedy =
        "if the other members have a leader, replace the member: remove it from the cluster, move its "
        "directory away, add it again. Otherwise keep the directory, and bring them back first";
    return {code, path, path + ": " + cause + "; " + remedy};
}

StoreError newer_format(const std::string& path) {
    return {StoreErrc::newer_format, path,
            path + ": written by a later version of this program than this one, which knows format " +
                std::to_string(format_version) + "; nothing was changed, start the later version again"};
}

}  // namespace conductor::storage
