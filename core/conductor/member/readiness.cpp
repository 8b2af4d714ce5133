#include "core/conductor/member/readiness.hpp"

#include "core/conductor/report/report.hpp"

namespace conductor::member {

void Readiness::advertise(std::string address, std::string resolved) {
    const std::lock_guard lock{mutex_};
    advertised_ = std::move(address);
    resolved_ = std::move(resolved);
}

void Readiness::object(std::string reason) {
    const std::lock_guard lock{mutex_};
    objection_ = std::move(reason);
}

void Readiness::await(std::string missing) {
    const std::lock_guard lock{mutex_};
    missing_ = std::move(missing);
}

// A member of no cluster counts for no quorum. If it failed the probe, an update could not correct a first
// install whose nodes do not respond.
std::string Readiness::not_caught_up() const {
    if (auto reason = listed() ? not_ready() : ""; !reason.empty()) return reason;
    const std::lock_guard lock{mutex_};
    return missing_;
}

std::string Readiness::objection() const {
    const std::lock_guard lock{mutex_};
    return objection_;
}

std::string Readiness::advertised() const {
    const std::lock_guard lock{mutex_};
    return advertised_;
}

std::optional<std::string> Readiness::listed() const {
    for (const auto& server : membership().servers)
        if (server.id == self_) return server.address;
    return std::nullopt;
}

std::string Readiness::address_mismatch() const {
    const auto address = listed();
    const std::lock_guard lock{mutex_};
    if (!address || reached_.load() || *address == advertised_ || *address == resolved_) return {};
    return "listed as " + *address + ", advertises " + advertised_;
}

bool Readiness::address_moved() const {
    return cluster_.not_ready().empty() && objection().empty() && leader().id != self_ &&
           !address_mismatch().empty();
}

std::string Readiness::not_ready() const {
    if (auto reason = cluster_.not_ready(); !reason.empty()) return reason;
    if (node_lacks_conductor()) return report::conductor_not_enabled;
    if (auto reason = objection(); !reason.empty()) return reason;
    if (!listed())
        return "in no cluster: run conductorctl member add, or conductorctl bootstrap for a new cluster";
    // A leader opens all its connections itself, so it works under any address.
    return leader().id == self_ ? std::string{} : address_mismatch();
}

}  // namespace conductor::member
