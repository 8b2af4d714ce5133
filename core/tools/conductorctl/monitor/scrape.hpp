// The metrics of op-conductor-mon (docs/exporter.md#metrics) as Prometheus text. They are rebuilt from the
// latest samples for each scrape, so no series outlives its source.
#pragma once

#include <list>
#include <string>

#include "core/tools/conductorctl/monitor/node_poller.hpp"

namespace conductor::conductorctl::monitor {

[[nodiscard]] std::string scrape(const std::list<NodePoller>& nodes);

}  // namespace conductor::conductorctl::monitor
