// Compares responses of conductord with recordings of op-conductor, ignoring the values that vary between runs:
// hashes, numbers, ports and ids. tests/data/differences.md must list exactly the remaining differences.
#pragma once

#include <iosfwd>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/unit/rpc/raw_client.hpp"
#include "tests/unit/rpc/recordings.hpp"

namespace conductor::test {

/// A normalized response. A result keeps its keys and value types. Texts lose only addresses and pointers.
struct NormalizedResponse {
    int status{0};
    std::vector<std::pair<std::string, std::string>>
        fields;  ///< in wire order; Date and lengths without values
    std::string body;

    friend bool operator==(const NormalizedResponse&, const NormalizedResponse&) = default;
};
std::ostream& operator<<(std::ostream& out, const NormalizedResponse& answer);

/// `version` is the version that the program reports.
[[nodiscard]] NormalizedResponse comparable(const rpc::test::RawAnswer& answer, const std::string& version);
[[nodiscard]] NormalizedResponse comparable(const rpc::test::Line& recorded, const std::string& version);
/// The notation of tests/data/differences.md: the status, then code and text of an error or the shape of a
/// result.
[[nodiscard]] std::string summary(const NormalizedResponse& answer);

struct RecordedCase {
    std::string flavour, state, name;
};

/// A table of tests/data/differences.md with the columns: case, one per mode of the daemon, reason. A case is
/// `name`, `flavour/name` or `flavour/state/name`; a final `*` makes it a prefix. The first matching row
/// counts. The cell `as recorded` allows no difference.
class DivergenceTable {
public:
    explicit DivergenceTable(std::string_view heading);
    /// Returns an error for a difference without a row or a row without a difference; otherwise an empty text.
    [[nodiscard]] std::string check_case(const RecordedCase& recorded, std::size_t column,
                                         const std::string& actual, bool differs);
    /// Rows that matched no case.
    [[nodiscard]] std::vector<std::string> unused() const;

private:
    struct Row {
        std::string cases;
        std::vector<std::string> actual;
        bool used{false};
    };
    [[nodiscard]] Row* covering(const RecordedCase& recorded);
    std::vector<Row> rows_;
};

}  // namespace conductor::test
