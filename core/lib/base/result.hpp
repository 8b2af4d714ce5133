// Expected failures are returned as values. Result<T> holds a T or a Boost error_code; Result<T, E> holds a T
// or a module's own error with a text for the operator. See docs/design/cpp-traps.md#errors.
#pragma once

#include <boost/system/result.hpp>
#include <cstdlib>
#include <string>

namespace boost {

// Since Boost 1.91, `*` and `->` call this if a result holds an error; older versions fail an assertion. Both
// mean a bug of the caller. Argument-dependent lookup finds it through the location, whatever the type of the
// error.
template <class E>
[[noreturn]] void throw_exception_from_error(const E&, const source_location&) {
    BOOST_ASSERT_MSG(false, "the result holds an error");
    std::abort();
}

}  // namespace boost

namespace conductor {

template <class T, class E = boost::system::error_code>
using Result = boost::system::result<T, E>;

/// An error that consists only of a message. If callers must distinguish errors, define a separate type.
struct ErrorText {
    std::string text;
    friend bool operator==(const ErrorText&, const ErrorText&) = default;
};

}  // namespace conductor
