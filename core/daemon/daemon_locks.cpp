// The daemon applies its certificates and credentials, and tells `conductor_diagnostics` about them
// (docs/design/process.md#locks).
#include <utility>

#include "core/daemon/daemon.hpp"
#include "core/lib/base/text.hpp"
#include "core/tools/diagnostics/probes.hpp"

namespace conductor::daemon {

Daemon::Started Daemon::load_locks() {
    auto files = read_lock_files(settings_.values);
    if (!files) return ErrorText{text::join(files.error(), "; ")};
    apply_locks(std::move(*files));
    return {};
}

std::vector<std::string> Daemon::apply_locks(LockFiles files) {
    auto changed = locks_.apply(std::move(files));
    if (links_) links_->tls_changed();
    return changed;
}

diagnostics::LockState Daemon::lock_state() const {
    diagnostics::LockState state{locks_.values(), tls::current(locks_.tls()), locks_.callers(),
                                 locks_.applied()};
    if (!links_) return state;
    for (auto& peer : links_->plain_peers()) state.plain_peers.emplace(peer.id.text(), std::move(peer.why));
    return state;
}

}  // namespace conductor::daemon
