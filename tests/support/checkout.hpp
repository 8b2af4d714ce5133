// The paths of the test data and the sources. Only checkout.cpp is compiled with them, so all other object
// files are equal in every checkout.
#pragma once

#include <string>

namespace conductor::checkout {

/// The folder tests/data, without a slash at its end.
std::string test_data();
/// The top of the checkout, without a slash at its end.
std::string sources();

}  // namespace conductor::checkout
