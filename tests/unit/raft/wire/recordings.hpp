// Recorded traffic of hashicorp/raft, from tests/data/raft.
#pragma once

#include <stdexcept>
#include <string>
#include <vector>

#include "core/lib/base/bytes.hpp"
#include "core/lib/base/result.hpp"

namespace conductor::test {

struct RecordedMessage {
    std::string kind;  ///< request, response, partial, close
    int connection{0};
    std::string from;
    std::string to;
    int rpc_type{-1};
    Bytes bytes;
};
struct Recording {
    std::string name;
    std::string origin;  ///< go: both sides; client, server: Go's codec played that side; hand: not Go's bytes
    std::vector<RecordedMessage> messages;
};

[[nodiscard]] const std::vector<Recording>& recordings();
[[nodiscard]] const Recording& recording(const std::string& name);

/// A named reference encoding from tests/data/raft/vectors.txt, such as "A-1".
struct Vector {
    std::string name;
    Bytes bytes;
};
[[nodiscard]] const std::vector<Vector>& reference_vectors();
[[nodiscard]] Bytes reference_vector(const std::string& name);

/// The value of a result that the test requires.
template <class T>
[[nodiscard]] T value_of(Result<T, ErrorText> result) {
    if (!result) throw std::runtime_error{result.error().text};
    return std::move(*result);
}

[[nodiscard]] Bytes bytes_of(std::string_view hex_digits);

}  // namespace conductor::test
