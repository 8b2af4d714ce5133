#include "tests/support/patient.hpp"

#include <fstream>
#include <stdexcept>

#include "tests/support/checkout.hpp"

namespace conductor::test {

std::map<std::string, std::string> patient_timeouts(std::map<std::string, std::string> more) {
    const auto path = checkout::sources() + "/tests/support/patient.env";
    std::ifstream file{path};
    if (!file) throw std::runtime_error{"cannot read " + path};
    for (std::string line; std::getline(file, line);) {
        if (line.empty() || line.starts_with('#')) continue;
        const auto equals = line.find('=');
        if (equals == std::string::npos) throw std::runtime_error{"not NAME=VALUE in patient.env: " + line};
        more.try_emplace(line.substr(0, equals), line.substr(equals + 1));
    }
    return more;
}

}  // namespace conductor::test
