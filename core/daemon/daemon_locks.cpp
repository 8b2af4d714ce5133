// The daemon applies its certificates and credentials, and tells `conductor_diagnostics` about them
// (docs/design/process.md#tls-and-token-authentication).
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

std::vector<std::string> Daemon::apply_locks(LockFiles files, bool renewal) {
    renewals_.follow(files);
    public_watch_.apply(files.values);
    auto changed = locks_.apply(std::move(files), renewal);
    if (links_) links_->tls_changed();
    return changed;
}

RenewalWatch::Events Daemon::renewal_events() {
    return {[this](LockFiles files) {
                apply_locks(std::move(files), true);
                reload_state_.files_judged({});
            },
            [this](const std::vector<std::string>& problems) { reload_state_.files_judged(problems); }};
}

diagnostics::LockState Daemon::lock_state() const {
    const auto& files = locks_.files();
    diagnostics::LockState state{files.values, files.tls, locks_.callers(), locks_.applied()};
    state.credentials = files.auth.credentials;
    state.warnings = files.warnings;
    state.why_open = public_watch_.why_open();
    if (!links_) return state;
    for (auto& peer : links_->plain_peers()) state.plain_peers.emplace(peer.id.text(), std::move(peer.why));
    return state;
}

}  // namespace conductor::daemon
