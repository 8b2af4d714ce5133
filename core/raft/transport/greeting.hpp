// With TLS 1.3 a client's handshake ends before the server has judged the client's certificate. So the dialler
// sends this byte and waits for its echo before any request (docs/formats/wire.md#tls).
#pragma once

namespace conductor::transport {

/// No request begins with it.
inline constexpr char greeting = 'H';

}  // namespace conductor::transport
