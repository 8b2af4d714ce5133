// The reader of `auth.file`.
#include "core/lib/auth/policy.hpp"

#include <catch2/catch.hpp>

using namespace conductor;

namespace {

std::vector<std::string> errors_of(const std::string& file) {
    const auto read = auth::read_credentials(file, "tokens");
    REQUIRE_FALSE(read.has_value());
    return read.error();
}

}  // namespace

TEST_CASE("a file may have a byte order mark, comments, blank lines, tabs and CRLF", "[auth]") {
    const auto read = auth::read_credentials(
        "\xEF\xBB\xBF# who may call\r\n\r\n  op-node\tnode \t0123456789abcdef\r\n"
        "old member 0123456789abcde+== # until May\nold member -._~!&'()*+;=aZ0\nalice operator "
        "0123456789abcdeF",
        "tokens");
    REQUIRE(read.has_value());
    REQUIRE(read->size() == 4);
    CHECK(read->front().name == "op-node");
    CHECK(auth::first_token(*read, auth::Role::node) == "0123456789abcdef");
    CHECK(auth::first_token(*read, auth::Role::member) == "0123456789abcde+==");
    CHECK(auth::first_token(*read, auth::Role::admin) == "0123456789abcdeF");
    CHECK(auth::first_token(*read, auth::Role::batcher).empty());
}

TEST_CASE("an error names the line and the fault, and shows no token", "[auth]") {
    const auto row = GENERATE(table<std::string, std::string>({
        {"SECRET0123456789", "a word is missing"},
        {"node SECRET0123456789", "a word is missing"},
        {"a node #SECRET0123456789", "a word is missing"},
        {"a node SECRET0123456789 SECRET", "too many words"},
        {"a admin SECRET0123456789", "node, batcher, monitor, member or operator"},
        {"a SECRET0123456789 node", "the second word must be a role"},
        {"SECRET0123456789 node a", "shorter than 16"},
        {"a node SECRET012345678", "shorter than 16"},
        {"a node SECRET" + std::string(507, '0'), "longer than 512"},
        {"a node SECRET/0123456789", "fit into a URL"},
        {"a node SECRET@0123456789", "fit into a URL"},
        {"a node SECRET#0123456789", "fit into a URL"},
        {"a node SECRET%410123456789", "fit into a URL"},
        {"a node SECRET,0123456789", "fit into a URL"},
        {"a node $SECRET_OF_THE_NODE", "fit into a URL"},
        {"a node \"SECRET0123456789\"", "fit into a URL"},
        {"a node SECRET\xC3\xA9_123456789", "fit into a URL"},
        {"a\x1b node SECRET0123456789", "the name"},
        {std::string(65, 'a') + " node SECRET0123456789", "the name"},
        {"b monitor SECRETofTheFirstLine", "line 1 has the same token"},
    }));
    const auto errors = errors_of("first node SECRETofTheFirstLine\n\n" + std::get<0>(row) + "\n");
    REQUIRE(errors.size() == 1);
    CHECK_THAT(errors[0], Catch::StartsWith("tokens:3: ") && Catch::Contains(std::get<1>(row)) &&
                              !Catch::Contains("SECRET"));
}

TEST_CASE("the numbers of credentials and of errors are limited", "[auth]") {
    std::string file;
    for (std::size_t i = 0; i < auth::most_credentials; ++i)
        file += "a node 0123456789abcdef" + std::to_string(i) + "\n";
    CHECK(auth::read_credentials(file, "tokens").has_value());
    CHECK(errors_of(file + "a node 0123456789abcdefx") ==
          std::vector<std::string>{"tokens:1025: more than 1024 credentials"});
    std::string nonsense;
    for (int i = 0; i < 100; ++i) nonsense += "x\n";
    CHECK(errors_of(nonsense).size() == 20);
}

TEST_CASE("a file in another encoding is named as such, unless only a comment has it", "[auth]") {
    CHECK_THAT(errors_of("\xFF\xFEx").at(0), Catch::Contains("save the file as UTF-8"));
    CHECK(auth::read_credentials("# Z\xFCrich\nalice operator 0123456789abcdef\n", "tokens").has_value());
}
