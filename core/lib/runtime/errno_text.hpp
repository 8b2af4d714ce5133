// The text of a failed system call as Go writes it, because clients and operators match on it. Pure.
#pragma once

#include <boost/system/error_code.hpp>
#include <string>

namespace conductor {

/// The system's message with a lower-case first letter: `connection refused`.
[[nodiscard]] std::string errno_text(const boost::system::error_code& error);

}  // namespace conductor
