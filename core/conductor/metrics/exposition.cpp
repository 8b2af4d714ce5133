#include "core/conductor/metrics/exposition.hpp"

#include <prometheus/text_serializer.h>

#include <boost/algorithm/string/replace.hpp>

namespace conductor::metrics {

std::string exposition(std::vector<prometheus::MetricFamily> families) {
    std::erase_if(families, [](const auto& family) { return family.metric.empty(); });
    // The library does not escape a help text, and that of a plugin may have any character.
    for (auto& family : families) {
        boost::algorithm::replace_all(family.help, "\\", "\\\\");
        boost::algorithm::replace_all(family.help, "\n", "\\n");
    }
    return prometheus::TextSerializer{}.Serialize(families);
}

}  // namespace conductor::metrics
