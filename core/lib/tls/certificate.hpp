// What a verified certificate says about its holder (docs/security.md#certificates). Pure.
#pragma once

#include <chrono>
#include <string>

namespace conductor::tls {

struct Certificate {
    /// NAME of the alternative name `URI:conductord:NAME`, or else the common name. For a member it is the id.
    std::string name;
    /// It is valid for servers and for clients. A client's certificate is valid for clients only.
    bool member{false};
    std::chrono::system_clock::time_point expires{};
    std::chrono::seconds lifetime{};
};

}  // namespace conductor::tls
