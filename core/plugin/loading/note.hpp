// Reads the identity of a plugin library with plain file I/O, because loading it would run its code. A library
// has one ELF note per plugin (section .note.conductord, owner conductord, type 1). A library in Go has one
// note of type 2, and a struct tag per plugin. Any thread; blocks on the disk.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/lib/base/result.hpp"

namespace conductor::plugin {

struct Note {
    std::uint32_t abi_major{0};
    std::uint32_t abi_minor{0};
    std::string kind;
    std::string id;
    std::string version;
    friend bool operator==(const Note&, const Note&) = default;
};

/// All notes in file order. Fails if the file is missing, is not an ELF library for this architecture, or has
/// no note or a malformed one. The error begins with the path.
[[nodiscard]] Result<std::vector<Note>, ErrorText> read_notes(const std::filesystem::path& file);

/// True for every ABI from 0.1 to that of this program.
[[nodiscard]] bool speaks_abi(std::uint32_t major, std::uint32_t minor) noexcept;
/// The ABI version as text, such as `0.1`.
[[nodiscard]] std::string own_abi();
[[nodiscard]] std::string abi_of(const Note& note);

}  // namespace conductor::plugin
