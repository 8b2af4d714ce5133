// The text of a scrape.
#pragma once

#include <prometheus/metric_family.h>

#include <string>
#include <vector>

namespace conductor::metrics {

/// Families without series are left out.
[[nodiscard]] std::string exposition(std::vector<prometheus::MetricFamily> families);

}  // namespace conductor::metrics
