// Gives an input to a reader that takes a path, without a disk.
#pragma once

#include <sys/mman.h>
#include <unistd.h>

#include <string>
#include <string_view>
#include <utility>

#include "core/lib/base/check.hpp"

namespace conductor::fuzz {

/// All calls share one file, so each replaces the content of the one before.
inline std::string path_of(std::string_view content) {
    static const int file = ::memfd_create("input", 0);
    CONDUCTOR_CHECK(file >= 0 && ::ftruncate(file, 0) == 0);
    CONDUCTOR_CHECK(std::cmp_equal(::pwrite(file, content.data(), content.size(), 0), content.size()));
    return "/proc/self/fd/" + std::to_string(file);
}

}  // namespace conductor::fuzz
