// The error texts of Go's net package for invalid addresses and failed connections. Clients and operators match
// them. Pure.
#pragma once

#include <boost/system/error_code.hpp>
#include <string>

namespace conductor::transport {

/// Why `address` is not a valid `host:port`; empty if it is valid.
[[nodiscard]] std::string fault_of(const std::string& address);
/// Why the connection failed: `lookup host: no such host`, or the address and the system's error.
[[nodiscard]] std::string dial_error_text(const std::string& address, const boost::system::error_code& error);
/// The same as a whole sentence, `dial tcp …`.
[[nodiscard]] std::string failed_dial(const std::string& address, const boost::system::error_code& error);

}  // namespace conductor::transport
