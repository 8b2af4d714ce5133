// The simulator's operator new. It allocates a few sizes very often and briefly, so freed blocks are reused at
// once and never returned to the system.
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <utility>

namespace {

constexpr std::size_t unit = 16;
constexpr std::size_t kinds = 64;  // size classes; larger blocks come from malloc
constexpr std::size_t slab = std::size_t{1} << 20U;

struct Spare {
    Spare* next;
};
// Per thread, because the store's index has its own thread. A block belongs to the thread that frees it.
struct Memory {
    std::array<Spare*, kinds> spare;
    std::byte* fresh;
    std::size_t left;
};
thread_local constinit Memory memory{};

// Each block is aligned as by malloc, and preceded by its total size in units; 0 means that malloc owns it.
std::size_t& kind_of(void* block) noexcept {
    return static_cast<std::size_t*>(block)[-1];
}

std::byte* from_system(std::size_t bytes) {
    auto* found = static_cast<std::byte*>(std::malloc(bytes));
    if (found == nullptr) throw std::bad_alloc{};
    return found + unit;
}

void* make(std::size_t kind) {
    auto& mine = memory;
    if (mine.left < kind * unit) {
        mine.fresh = from_system(slab);
        mine.left = slab - unit;
    }
    void* block = mine.fresh;
    mine.fresh += kind * unit;
    mine.left -= kind * unit;
    kind_of(block) = kind;
    return block;
}

}  // namespace

void* operator new(std::size_t bytes) {
    const auto kind = (bytes + sizeof(std::size_t) + unit - 1) / unit;
    if (kind >= kinds) {
        void* block = from_system(bytes + unit);
        kind_of(block) = 0;
        return block;
    }
    auto*& spare = memory.spare[kind];
    if (spare == nullptr) return make(kind);
    return std::exchange(spare, spare->next);
}

void operator delete(void* block) noexcept {
    if (block == nullptr) return;
    const auto kind = kind_of(block);
    if (kind == 0) return std::free(static_cast<std::byte*>(block) - unit);
    auto*& spare = memory.spare[kind];
    spare = new (block) Spare{spare};
}
void operator delete(void* block, std::size_t) noexcept {
    operator delete(block);
}
