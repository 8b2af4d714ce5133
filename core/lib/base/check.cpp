#include "core/lib/base/check.hpp"

#include <cstdio>
#include <cstdlib>

namespace conductor {

void check_failed(const char* condition, const char* file, int line) noexcept {
    std::fprintf(stderr, "%s:%d: check failed: %s\n", file, line, condition);
    std::abort();
}

}  // namespace conductor
