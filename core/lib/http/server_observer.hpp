// Events of the HTTP server, for metrics and logs. Called concurrently on network threads; must not block.
#pragma once

#include <cstdint>

namespace conductor::http {

class ServerObserver {
public:
    virtual ~ServerObserver() = default;
    /// A body exceeded its limit (413), or the budget of all bodies (503; `limit` is 0).
    virtual void body_refused(std::uint64_t /*declared*/, std::uint64_t /*limit*/) {}
    /// The connection limit was reached. The server closed an old connection for the new one.
    virtual void connection_refused() {}
};

}  // namespace conductor::http
