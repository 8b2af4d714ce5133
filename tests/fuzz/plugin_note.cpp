// Reads arbitrary bytes as a plugin library. The reader must give complete notes whose texts are in the file,
// or a message. If the input is no ELF file, it also becomes the constants of a library in Go. The reader
// takes those in pieces, and the place of the border must not matter.
#include <elf.h>

#include <algorithm>
#include <cstring>

#include "core/plugin/loading/note.hpp"
#include "tests/fuzz/memory_file.hpp"

using namespace conductor;
using namespace std::string_view_literals;

namespace {

constexpr std::size_t piece = std::size_t{1} << 20U;  // as in core/plugin/loading/note.cpp

std::vector<plugin::Note> checked_notes(std::string_view library) {
    const auto path = fuzz::path_of(library);
    const auto notes = plugin::read_notes(path);
    if (!notes) {
        CONDUCTOR_CHECK(notes.error().text.starts_with(path + ": "));
        return {};
    }
    CONDUCTOR_CHECK(!notes->empty());
    for (const auto& note : *notes) {
        CONDUCTOR_CHECK(!note.kind.empty());
        for (const auto& word : {note.id, note.version}) {
            CONDUCTOR_CHECK(!word.empty() && word.find_first_of("\n\0"sv) == std::string::npos);
            CONDUCTOR_CHECK(library.find(word) != std::string_view::npos);
        }
    }
    return *notes;
}

/// The constants are `padding` zeros, followed by `constants`.
std::string go_library(std::size_t padding, std::string_view constants) {
    struct Head {
        Elf64_Ehdr elf{};
        Elf64_Shdr names{}, note{}, data{};
        Elf64_Nhdr note_head{11, 8, 2};
        char note_owner[12] = "conductord";
        char note_text[8] = "abi=0.3";
        char name[24] = ".note.conductord";
    } head;
    std::memcpy(head.elf.e_ident, ELFMAG, SELFMAG);
    head.elf.e_ident[EI_CLASS] = ELFCLASS64;
    head.elf.e_ident[EI_DATA] = ELFDATA2LSB;
    head.elf.e_type = ET_DYN;
#ifdef __aarch64__
    head.elf.e_machine = EM_AARCH64;
#else
    head.elf.e_machine = EM_X86_64;
#endif
    head.elf.e_shoff = offsetof(Head, names);
    head.elf.e_shentsize = sizeof(Elf64_Shdr);
    head.elf.e_shnum = 3;
    head.names.sh_offset = offsetof(Head, name);
    head.note.sh_type = SHT_NOTE;
    head.note.sh_offset = offsetof(Head, note_head);
    head.note.sh_size = offsetof(Head, name) - offsetof(Head, note_head);
    head.data.sh_type = SHT_PROGBITS;
    head.data.sh_flags = SHF_ALLOC;
    head.data.sh_offset = sizeof head;
    head.data.sh_size = padding + constants.size();
    return std::string{reinterpret_cast<const char*>(&head), sizeof head}
        .append(padding, '\0')
        .append(constants);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view bytes{reinterpret_cast<const char*>(data), size};
    checked_notes(bytes);
    if (bytes.starts_with(ELFMAG) || size > piece) return 0;
    const auto whole = checked_notes(go_library(0, bytes));
    if (bytes.find(R"(conductor-check:"l1-age 1.0.0")") != std::string_view::npos)
        CONDUCTOR_CHECK(std::ranges::count(whole, "l1-age", &plugin::Note::id) > 0);
    // A library of two pieces takes milliseconds, so only some sizes get this check.
    if (size % 64 == 0 && !whole.empty())
        CONDUCTOR_CHECK(std::ranges::is_permutation(whole, checked_notes(go_library(piece - size / 2, bytes))));
    return 0;
}
