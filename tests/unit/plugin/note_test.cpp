#include "core/plugin/loading/note.hpp"

#include <elf.h>

#include <cstring>

#include "tests/unit/plugin/host_fixture.hpp"

using namespace conductor::plugin;
using namespace conductor::plugin::test;

namespace {

std::string refusal(const fs::path& file) {
    const auto notes = read_notes(file);
    REQUIRE_FALSE(notes);
    return notes.error().text;
}

}  // namespace

TEST_CASE("a library has one note per plugin, readable without loading it", "[plugin][note]") {
    const auto notes = read_notes(library("sample"));
    REQUIRE(notes);
    REQUIRE(notes->size() == 3);
    CHECK((*notes)[0] == Note{0, 3, "conductor.health-check/1", "org.example.sample", "1.2.3"});
    CHECK((*notes)[1].id == "org.example.second");
}

TEST_CASE("a plugin in plain C has notes like any other", "[plugin][note]") {
    const auto notes = read_notes(library("memory"));
    REQUIRE(notes);
    CHECK(notes->size() == 2);
}

TEST_CASE("a file that is not a plugin library is rejected with path and reason", "[plugin][note]") {
    const TemporaryDirectory directory;
    CHECK(refusal("/no/such/file.so") == "/no/such/file.so: No such file or directory");
    CHECK(refusal(directory.path()).ends_with(": not a regular file"));
    CHECK(refusal(directory.write("text.so", "hello")).ends_with(": not a shared library"));
    CHECK(refusal(directory.write("empty.so", "")).ends_with(": not a shared library"));
}

TEST_CASE("a library for another machine is refused without being loaded", "[plugin][note]") {
    const TemporaryDirectory directory;
    auto bytes = content(library("sample"));
    Elf64_Ehdr elf;
    std::memcpy(&elf, bytes.data(), sizeof elf);
    elf.e_machine = elf.e_machine == EM_RISCV ? EM_S390 : EM_RISCV;
    std::memcpy(bytes.data(), &elf, sizeof elf);
    CHECK(refusal(directory.write("other.so", bytes)).find("built for another machine") != std::string::npos);
}

TEST_CASE("a library that was cut off or stripped of its note is refused", "[plugin][note]") {
    const TemporaryDirectory directory;
    auto bytes = content(library("sample"));
    CHECK(refusal(directory.write("cut.so", bytes.substr(0, bytes.size() / 2))).find("section table") !=
          std::string::npos);

    const auto name = bytes.find(".note.conductord");
    REQUIRE(name != std::string::npos);
    bytes[name + 1] = 'X';
    CHECK(refusal(directory.write("stripped.so", bytes)).find("no conductord note") != std::string::npos);
}

TEST_CASE("a note that lacks a required key is refused", "[plugin][note]") {
    const TemporaryDirectory directory;
    for (const std::string key : {"abi=0.3", "kind=", "id=", "version="}) {
        auto bytes = content(library("memory"));
        for (auto at = bytes.find(key); at != std::string::npos; at = bytes.find(key, at + 1)) bytes[at] = 'X';
        CHECK(refusal(directory.write("odd.so", bytes)).find("note cannot be read") != std::string::npos);
    }
}

TEST_CASE("a host accepts every ABI from 0.1 to its own", "[plugin][note]") {
    CHECK(speaks_abi(0, 1));
    CHECK(speaks_abi(0, 2));
    CHECK(speaks_abi(0, 3));
    CHECK_FALSE(speaks_abi(0, 4));
    CHECK_FALSE(speaks_abi(0, 0));
    CHECK_FALSE(speaks_abi(1, 1));
}
