// The daemon logs the events of Raft, and stops when the store fails.
#include <boost/asio/post.hpp>

#include "core/daemon/daemon.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/raft/consensus/describe.hpp"

namespace conductor::daemon {

chain_log::Events Daemon::raft_events() {
    chain_log::Events events;
    // The control loop logs the change of leadership. This line adds Raft's reason.
    events.stepped_down = [](const consensus::SteppedDown& down) {
        logging::info("stepped down", {{"term", down.term}, {"why", down.why}, {"event", "stepped_down"}});
    };
    events.head_moved = [](const payload::Envelope& head) {
        logging::debug("applying new unsafe head", {{"number", head.number}, {"hash", head.hash}});
    };
    events.undecodable = [this](const std::string& why) {
        payloads_.refused(rpc::PayloadFault::unknown_layout, "an entry of the leader: " + why);
    };
    events.stalled = [](bool stalled) {
        if (stalled) {
            logging::error("storage hangs, giving up leadership", {{"event", "storage_stalled"}});
        } else {
            logging::info("storage answers again", {{"event", "storage_well"}});
        }
    };
    events.lost_log = [](const ServerId& member) {
        logging::error("member lost acknowledged log entries, its vote is suspended until it has caught up",
                       {{"id", member}, {"event", "member_forgetful"}});
    };
    events.starved = [](const ServerId& leader) {
        logging::warn("the leader sends heartbeats and no entries, call conductor_transferLeader on it",
                      {{"leader", leader}, {"event", "starved"}});
    };
    events.vote_refused = [](const consensus::VoteRefused& refused) {
        logging::debug("vote refused",
                       {{"candidate", refused.candidate.id}, {"why", consensus::name_of(refused.why)}});
    };
    events.unreadable = [given_up = settings_.values.flag("storage.give-up-unreadable")](
                            LogIndex index, const storage::StoreError& error) {
        if (given_up)
            return logging::error(
                "an entry of the log cannot be read and counts as lost, as storage.give-up-unreadable says",
                {{"index", index}, {"err", error.text}, {"event", "log_given_up"}});
        logging::warn(
            "an entry of the log cannot be read; it is dropped if it was applied, and else fetched from the "
            "leader",
            {{"index", index}, {"err", error.text}, {"event", "log_damaged"}});
    };
    events.store_failed = [this](const storage::StoreError& error) {
        logging::error("storage failed, leaving", {{"err", error.text}, {"event", "storage_failed"}});
        // Posted, because this runs inside a Raft step.
        boost::asio::post(core_, [this] { stop(exit_store_failed); });
    };
    return events;
}

}  // namespace conductor::daemon
