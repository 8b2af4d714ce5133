// Reads recorded exchanges with op-conductor, and the differences that tests/data/differences.md lists.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/lib/base/json_scan.hpp"

namespace conductor::rpc::test {

/// One line of JSON. An absent member and null both yield nothing.
class Line {
public:
    explicit Line(std::string text);
    [[nodiscard]] std::optional<json::RawValue> raw(std::string_view name) const;
    [[nodiscard]] std::optional<std::string> text(std::string_view name) const;
    [[nodiscard]] std::string need(std::string_view name) const;
    [[nodiscard]] std::optional<Line> object(std::string_view name) const;
    [[nodiscard]] std::vector<Line> objects(std::string_view name) const;
    [[nodiscard]] long number(std::string_view name) const;
    /// A text, or `{"base64":…}`.
    [[nodiscard]] std::string bytes(std::string_view name) const;
    [[nodiscard]] std::vector<std::pair<std::string, std::string>> headers() const;

private:
    std::string text_;
};

[[nodiscard]] std::string file_text(const std::string& file);  ///< under tests/data; `.gz` is unpacked
[[nodiscard]] std::vector<Line> recorded_lines(const std::string& file);
[[nodiscard]] std::string from_base64(std::string_view text);
/// The bytes of a request in tests/data/rpc.
[[nodiscard]] std::string request_bytes(const Line& request);
/// Builds a body from pieces and their repeat counts.
[[nodiscard]] std::string joined_parts(const json::RawValue& parts);

/// One row of the table `Recorded answers that differ` of tests/data/differences.md.
struct AdmittedDifference {
    std::string cases;     ///< the name of a case, or its beginning and a star
    std::string response;  ///< conductord's response: `status` or `status code message`
    [[nodiscard]] bool covers(std::string_view name) const;
    mutable bool used{false};
};
[[nodiscard]] std::vector<AdmittedDifference> admitted_differences(std::string_view heading);

}  // namespace conductor::rpc::test
