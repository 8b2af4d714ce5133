// Expected failures are returned as values. Result<T> holds a T or a Boost error_code; Result<T, E> holds a T
// or a module's own error with a text for the operator. See docs/design/cpp-traps.md#errors.
#pragma once

#include <boost/system/result.hpp>
#include <string>

namespace conductor {

template <class T, class E = boost::system::error_code>
using Result = boost::system::result<T, E>;

/// An error that consists only of a message. If callers must distinguish errors, define a separate type.
struct ErrorText {
    std::string text;
    friend bool operator==(const ErrorText&, const ErrorText&) = default;
};

}  // namespace conductor
