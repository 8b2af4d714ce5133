// The rules of `conductorctl plugin validate` as one test case: CONDUCTOR_CONFORMANCE("library.so", setup).
// Include Catch2 (version 2 or 3) first.
#pragma once

#include <conductor/testing/rules.hpp>

/// At file scope of a test program.
#define CONDUCTOR_CONFORMANCE(path, setup)                                             \
    TEST_CASE("conformance of " path, "[conformance]") {                               \
        const ::conductor::testing::Library library{path};                             \
        const auto notes = ::conductor::testing::notes_of(path);                       \
        const bool in_go = notes.size() == 1 && notes.front().count("type") != 0;      \
        REQUIRE((in_go || notes.size() == library.plugins().size()));                  \
        for (const auto* plugin : library.plugins())                                   \
            ::conductor::testing::conform(                                             \
                {library, *plugin, setup}, [](const std::string&) {},                  \
                [&](const std::string& rule, const ::conductor::testing::Seen& seen) { \
                    INFO(plugin->id << ": " << rule);                                  \
                    CHECK(seen.problem == "");                                         \
                });                                                                    \
    }
