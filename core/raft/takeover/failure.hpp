// A conversion is a long series of file operations, and the first failure ends it. So inside this module a
// failure is thrown, and the functions of takeover.hpp return it. Pure.
#pragma once

#include <string>
#include <type_traits>
#include <utility>

#include "core/raft/storage/file.hpp"
#include "core/raft/storage/store_error.hpp"

namespace conductor::takeover {

using storage::File;
using storage::FileSystem;
using storage::OpenMode;
using storage::StoreErrc;
using storage::StoreError;

[[noreturn]] inline void fail(const StoreError& error) {
    throw StoreError{error};
}

[[noreturn]] inline void fail(const storage::FileError& error) {
    fail(storage::store_error(error));
}

/// For a file of op-conductor.
[[noreturn]] inline void damaged(const std::string& path, const std::string& cause) {
    fail(storage::data_lost(StoreErrc::foreign, path,
                            "op-conductor's store is damaged (" + cause + "), and was not changed"));
}

template <class T, class E>
// NOLINTNEXTLINE(performance-unnecessary-value-param): the value is moved out, unless T is void
T must(Result<T, E> result) {
    if (!result) fail(result.error());
    if constexpr (!std::is_void_v<T>) return std::move(*result);
}

/// Runs `work`, and returns its value or its failure.
template <class Work>
Result<std::invoke_result_t<Work>, StoreError> attempt(const Work& work) try {
    if constexpr (std::is_void_v<std::invoke_result_t<Work>>) {
        work();
        return {};
    } else {
        return work();
    }
} catch (const StoreError& error) {
    return error;
}

}  // namespace conductor::takeover
