// The daemon diagnoses the cluster for its metrics, its page and its observers. All members do that on the same
// reports, so an exception that ended one daemon would end them all, and stop the chain. Any thread.
#pragma once

#include <boost/asio/error.hpp>
#include <boost/system/system_error.hpp>

#include "core/lib/runtime/logging.hpp"

namespace conductor::cluster_view {

/// Call it in the handler of `error`. It throws the cancellation of a coroutine again.
inline void log_failed_diagnosis(const std::exception& error) {
    const auto* system = dynamic_cast<const boost::system::system_error*>(&error);
    if (system != nullptr && system->code() == boost::asio::error::operation_aborted) throw;
    logging::error("the diagnosis of the cluster has failed",
                   {{"err", std::string{error.what()}}, {"event", "diagnosis_failed"}});
}

}  // namespace conductor::cluster_view
