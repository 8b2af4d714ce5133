#include "core/lib/runtime/known_names.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <set>
#include <utility>

#include "core/lib/runtime/clock.hpp"

namespace conductor {

namespace {

constexpr std::size_t most_names = 1024;
/// A conductor asks its node at least every 2 s.
constexpr Duration answer_counts_for = std::chrono::seconds{3};
constexpr Duration life_without_lookup = std::chrono::seconds{5};

struct OpenSocket {
    boost::asio::ip::address address;
    Instant answered_at{Instant::min()};
    bool left{false};  ///< the last lookup has not returned this address
};

// A server that exits closes its connections before its host gives up the address. Only a host that vanishes
// closes none, and then no answer comes either.
bool has_just_answered(int descriptor, const OpenSocket& socket) {
    pollfd closed{descriptor, POLLRDHUP, 0};
    return !socket.left && socket.answered_at > now() - answer_counts_for && ::poll(&closed, 1, 0) == 0;
}

struct KnownName {
    Addresses found;
    Instant found_at{Instant::min()};
    std::multiset<Instant> lookups;     ///< when the running ones have begun
    std::map<int, OpenSocket> sockets;  ///< by descriptor
    int abandoned{-1};                  ///< one of `sockets`, which belongs to this object

    void close_abandoned() {
        if (sockets.erase(abandoned) != 0) ::close(abandoned);
        abandoned = -1;
    }
};

/// The record of one name, under the lock of all. An unknown name gets a record only while that is in use.
class LockedName {
public:
    explicit LockedName(const std::string& host) : place_{all().names.try_emplace(host).first} {}
    ~LockedName() {
        const auto& name = place_->second;
        const bool kept = !name.found.empty() && all().names.size() <= most_names;
        if (!kept && name.lookups.empty() && name.sockets.empty()) all().names.erase(place_);
    }
    LockedName(const LockedName&) = delete;
    LockedName& operator=(const LockedName&) = delete;

    KnownName* operator->() const { return &place_->second; }

private:
    struct All {
        std::mutex mutex;
        std::map<std::string, KnownName> names;
    };
    // Never destroyed, because abandoned lookups use it at any later time.
    static All& all() {
        static auto* const names = new All;
        return *names;
    }

    const std::lock_guard<std::mutex> lock_{all().mutex};
    const std::map<std::string, KnownName>::iterator place_;
};

}  // namespace

// A container engine gives the address of a stopped container to the next one, and all nodes have the same
// port. At a remembered address a standby would find the leader's node, and stop it as if it were its own.
Addresses addresses_without_lookup(const std::string& host, Callee callee) {
    const LockedName name{host};
    if (callee == Callee::member) return name->found;
    const OpenSocket* newest = nullptr;
    for (const auto& [descriptor, socket] : name->sockets)
        if (has_just_answered(descriptor, socket) &&
            (newest == nullptr || socket.answered_at > newest->answered_at))
            newest = &socket;
    if (newest != nullptr) return {newest->address};
    name->close_abandoned();
    return {};
}

Addresses addresses_found_since(const std::string& host, Instant since) {
    const LockedName name{host};
    return name->found_at >= since ? name->found : Addresses{};
}

bool lookup_runs_since(const std::string& host, Instant time) {
    const LockedName name{host};
    return !name->lookups.empty() && *name->lookups.begin() <= time;
}

void lookup_begins(const std::string& host, Instant begun) {
    const LockedName name{host};
    name->lookups.insert(begun);
}

void lookup_ends(const std::string& host, Instant begun, const Addresses& found) {
    const LockedName name{host};
    name->lookups.erase(name->lookups.find(begun));
    if (found.empty()) return;
    name->found = found;
    name->found_at = now();
    // The name has left the servers at the other addresses.
    for (auto& [descriptor, socket] : name->sockets)
        socket.left = std::ranges::count(found, socket.address) == 0;
    name->close_abandoned();
}

NamedConnection::NamedConnection(std::string host, Callee callee, Instant dialled,
                                 boost::asio::ip::tcp::socket& socket)
    : host_{std::move(host)}, callee_{callee}, descriptor_{socket.native_handle()} {
    boost::system::error_code gone;
    const auto address = socket.remote_endpoint(gone).address();
    const LockedName name{host_};
    if (name->found.empty()) return;
    const bool looked_up = name->found_at >= dialled && std::ranges::count(name->found, address) != 0;
    if (!looked_up) expires_ = now() + life_without_lookup;
    // Any server may answer at a remembered address.
    tells_address_ = !gone && (looked_up || callee == Callee::other);
    if (tells_address_) name->sockets[descriptor_] = {address};
}

// A caller closes its connection when it gives a call up, as after one slow answer. That is often the only
// connection, and the node would be out of reach until the name server returns. So it stays open until the next
// lookup or answer.
NamedConnection::~NamedConnection() {
    if (!tells_address_) return;
    const LockedName name{host_};
    const auto socket = name->sockets.extract(descriptor_).mapped();
    if (!in_call_ || !has_just_answered(descriptor_, socket)) return;
    name->close_abandoned();
    name->abandoned = ::fcntl(descriptor_, F_DUPFD_CLOEXEC, 0);
    if (name->abandoned >= 0) name->sockets[name->abandoned] = socket;
}

bool NamedConnection::serves(Callee callee) const {
    return expires_ == Instant::max() || (now() < expires_ && (callee == callee_ || callee == Callee::member));
}

bool NamedConnection::is_spent() const {
    if (now() - answer_counts_for > expires_) return true;
    if (!tells_address_) return false;
    const LockedName name{host_};
    return name->sockets[descriptor_].left;
}

void NamedConnection::answered() {
    in_call_ = false;
    if (!tells_address_) return;
    const LockedName name{host_};
    name->sockets[descriptor_].answered_at = now();
    name->close_abandoned();
}

}  // namespace conductor
