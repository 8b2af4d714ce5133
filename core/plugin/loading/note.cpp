#include "core/plugin/loading/note.hpp"

#include <conductor/plugin.h>
#include <elf.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <string_view>

#include "core/lib/base/text.hpp"
#include "core/plugin/common/owned_fd.hpp"

namespace conductor::plugin {
namespace {

// These limits protect against corrupt files. Real libraries stay far below them.
constexpr std::size_t section_limit = 4096;
constexpr std::size_t note_section_limit = std::size_t{64} * 1024;

using namespace std::string_view_literals;

// ELF counts the NUL at the end of a name.
constexpr auto section_name = ".note.conductord\0"sv;
constexpr auto note_owner = "conductord\0"sv;
constexpr std::uint32_t note_type = 1;
// Go cannot compute a note from the author's source. Its SDK writes a note of this type, which has only the
// ABI. The rest stands in struct tags, which the compiler stores verbatim among the constants.
constexpr std::uint32_t go_note_type = 2;
constexpr std::array go_tags{std::pair{"conductor-check:\""sv, CONDUCTOR_HEALTH_CHECK},
                             std::pair{"conductor-observer:\""sv, CONDUCTOR_OBSERVER}};
constexpr std::size_t longest_go_tag = 256;

#if defined(__x86_64__)
constexpr std::uint16_t own_machine = EM_X86_64;
constexpr const char* own_machine_name = "amd64";
#elif defined(__aarch64__)
constexpr std::uint16_t own_machine = EM_AARCH64;
constexpr const char* own_machine_name = "arm64";
#else
#error "name this machine here"
#endif

class File {
public:
    explicit File(const std::filesystem::path& path)
        : fd_{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK)} {}

    [[nodiscard]] bool open() const noexcept { return fd_.get() >= 0; }
    [[nodiscard]] bool regular() const noexcept {
        struct stat st{};
        return ::fstat(fd_.get(), &st) == 0 && S_ISREG(st.st_mode);
    }
    /// False unless all `count` bytes were read.
    bool read(void* to, std::size_t count, std::uint64_t offset) const {
        auto* at = static_cast<char*>(to);
        while (count > 0) {
            if (offset > INT64_MAX) return false;
            const auto got = ::pread(fd_.get(), at, count, static_cast<off_t>(offset));
            if (got < 0 && errno == EINTR) continue;
            if (got <= 0) return false;
            at += got;
            offset += static_cast<std::uint64_t>(got);
            count -= static_cast<std::size_t>(got);
        }
        return true;
    }

private:
    OwnedFd fd_;
};

// The note's text: lines of key=value, ended by the first NUL.
std::optional<Note> parse(std::string_view text) {
    Note note;
    bool abi = false;
    text = text.substr(0, text.find('\0'));
    while (!text.empty()) {
        const auto line = text.substr(0, text.find('\n'));
        text.remove_prefix(std::min(text.size(), line.size() + 1));
        const auto equals = line.find('=');
        if (equals == std::string_view::npos) return std::nullopt;
        const auto key = line.substr(0, equals);
        const auto value = line.substr(equals + 1);
        if (key == "kind") note.kind = value;
        if (key == "id") note.id = value;
        if (key == "version") note.version = value;
        if (key != "abi") continue;
        const auto parts = text::split(value, '.');
        if (parts.size() != 2) return std::nullopt;
        const auto major = text::to_integer<std::uint32_t>(parts[0]);
        const auto minor = text::to_integer<std::uint32_t>(parts[1]);
        if (!major || !minor) return std::nullopt;
        note.abi_major = *major;
        note.abi_minor = *minor;
        abi = true;
    }
    return abi ? std::optional{note} : std::nullopt;
}

// Appends the notes of the section. False if it is malformed.
bool parse_section(std::string_view section, std::vector<Note>& notes, std::optional<Note>& go_note) {
    while (section.size() >= sizeof(Elf64_Nhdr)) {
        Elf64_Nhdr head;
        std::memcpy(&head, section.data(), sizeof head);
        section.remove_prefix(sizeof head);
        const auto padded = [](std::uint32_t size) { return (std::size_t{size} + 3U) & ~std::size_t{3}; };
        const auto name_room = padded(head.n_namesz);
        const auto text_room = padded(head.n_descsz);
        if (section.size() < name_room || section.size() - name_room < text_room) return false;
        if (section.substr(0, head.n_namesz) == note_owner) {
            auto note = parse(section.substr(name_room, head.n_descsz));
            if (head.n_type == go_note_type) go_note = note;
            if (head.n_type == note_type) {
                if (!note || note->kind.empty() || note->id.empty() || note->version.empty()) return false;
                notes.push_back(std::move(*note));
            }
        }
        section.remove_prefix(name_room + text_room);
    }
    return true;
}

/// Appends a note for each new tag of the form `conductor-check:"ID VERSION"`.
void parse_go_tags(std::string_view bytes, Note note, std::vector<Note>& notes) {
    const auto is_word = [](std::string_view word) {
        return !word.empty() && std::ranges::all_of(word, [](char c) { return c > ' ' && c <= '~'; });
    };
    for (const auto& [opening, kind] : go_tags)
        for (auto at = bytes.find(opening); at != bytes.npos; at = bytes.find(opening, at + 1)) {
            const auto rest = bytes.substr(at + opening.size(), longest_go_tag);
            const auto end = rest.find('"');
            const auto words = text::split(rest.substr(0, end), ' ');
            if (end == rest.npos || words.size() != 2 || !std::ranges::all_of(words, is_word)) continue;
            note.kind = kind;
            note.id = words[0];
            note.version = words[1];
            if (std::ranges::count(notes, note) == 0) notes.push_back(note);
        }
}

// In pieces that overlap, because the constants may include a large embedded file.
void read_go_tags(const File& file, const Elf64_Shdr& section, const Note& go_note, std::vector<Note>& notes) {
    constexpr std::uint64_t piece = std::uint64_t{1} << 20U;
    std::string bytes;
    for (std::uint64_t at = 0; at < section.sh_size; at += piece) {
        bytes.resize(std::min(piece + 2 * longest_go_tag, section.sh_size - at));
        if (!file.read(bytes.data(), bytes.size(), section.sh_offset + at)) return;
        parse_go_tags(bytes, go_note, notes);
    }
}

}  // namespace

Result<std::vector<Note>, ErrorText> read_notes(const std::filesystem::path& path) {
    const auto refuse = [&path](const std::string& why) { return ErrorText{path.string() + ": " + why}; };
    const File file{path};
    if (!file.open()) return refuse(std::strerror(errno));
    if (!file.regular()) return refuse("not a regular file");

    Elf64_Ehdr elf;
    if (!file.read(&elf, sizeof elf, 0) || std::memcmp(elf.e_ident, ELFMAG, SELFMAG) != 0 ||
        elf.e_type != ET_DYN)
        return refuse("not a shared library");
    if (elf.e_ident[EI_CLASS] != ELFCLASS64 || elf.e_ident[EI_DATA] != ELFDATA2LSB ||
        elf.e_machine != own_machine)
        return refuse(std::string("built for another machine, not ") + own_machine_name);
    if (elf.e_shentsize != sizeof(Elf64_Shdr) || elf.e_shnum > section_limit || elf.e_shstrndx >= elf.e_shnum)
        return refuse("its section table cannot be read");

    std::vector<Elf64_Shdr> sections(elf.e_shnum);
    if (!file.read(sections.data(), sections.size() * sizeof(Elf64_Shdr), elf.e_shoff))
        return refuse("its section table cannot be read");

    std::vector<Note> notes;
    std::optional<Note> go_note;
    const auto names = sections[elf.e_shstrndx].sh_offset;
    for (const auto& section : sections) {
        if (section.sh_type != SHT_NOTE) continue;
        char name[section_name.size()];
        if (!file.read(name, sizeof name, names + section.sh_name)) continue;
        if (std::string_view{name, sizeof name} != section_name) continue;
        if (section.sh_size > note_section_limit) return refuse("its conductord note is too long");
        std::string text(section.sh_size, '\0');
        if (!file.read(text.data(), text.size(), section.sh_offset) || !parse_section(text, notes, go_note))
            return refuse("its conductord note cannot be read");
    }
    for (const auto& section : sections)
        if (go_note && section.sh_type == SHT_PROGBITS &&
            (section.sh_flags & (SHF_ALLOC | SHF_EXECINSTR)) == SHF_ALLOC)
            read_go_tags(file, section, *go_note, notes);
    if (notes.empty() && go_note)
        return refuse("written in Go, but no registered type has a tag such as conductor-check:\"ID VERSION\"");
    if (notes.empty()) return refuse("no conductord note: not a plugin, or stripped of its notes");
    return notes;
}

bool speaks_abi(std::uint32_t major, std::uint32_t minor) noexcept {
    return major == CONDUCTOR_ABI_MAJOR && minor >= 1 && minor <= CONDUCTOR_ABI_MINOR;
}

std::string own_abi() {
    return std::to_string(CONDUCTOR_ABI_MAJOR) + "." + std::to_string(CONDUCTOR_ABI_MINOR);
}

std::string abi_of(const Note& note) {
    return std::to_string(note.abi_major) + "." + std::to_string(note.abi_minor);
}

}  // namespace conductor::plugin
