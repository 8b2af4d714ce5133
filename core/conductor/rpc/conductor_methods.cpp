#include "core/conductor/rpc/conductor_methods.hpp"

#include "core/lib/base/json_write.hpp"

namespace conductor::rpc {

namespace {

json::Object server_json(const std::string& id, const std::string& address, bool voter = true) {
    return json::Object{}.add("id", id).add("addr", address).add("suffrage", voter ? 0 : 1);
}

json::Object membership_json(const control::MembershipView& view) {
    json::Array servers;
    for (const auto& server : view.servers)
        servers.add(
            server_json(server.id.text(), server.address, server.suffrage == consensus::Suffrage::voter));
    return json::Object{}
        .raw("servers", view.known ? servers.text() : "null")
        .add("version", view.version.value());
}

}  // namespace

void add_read_methods(MethodTable& table, const control::RaftView& cluster, const control::ControlView& control,
                      const std::function<bool()>& probing, const std::function<bool()>& membership_unread) {
    const auto watchers = auth::Role::monitor | auth::Role::member;
    const auto add = [&table](const char* name, auth::Roles roles, const auto& value) {
        table.add<>(name, Access::read(roles), [value]() -> Answer { return json::encode(value()); });
    };
    add("conductor_active", watchers | auth::Role::node,
        [&] { return !control.paused() && !control.stopped(); });
    add("conductor_paused", watchers, [&] { return control.paused(); });
    add("conductor_stopped", auth::Role::monitor, [&] { return control.stopped(); });
    add("conductor_sequencerHealthy", watchers, [&] { return control.sequencer_healthy(); });
    add("conductor_leaderOverridden", watchers, [&] { return control.leader_overridden(); });
    add("conductor_leader", watchers | auth::Role::node, [&, probing] {
        return control.leader_overridden() || (cluster.holds_lease() && !(probing && probing()));
    });
    add("conductor_leaderWithID", watchers, [&] {
        if (control.leader_overridden()) return server_json("N/A (Leader overridden)", "N/A");
        const auto leader = cluster.leader();
        return server_json(leader.id.text(), leader.address);
    });
    // An empty membership tells the other conductors that they may found a cluster, or lead alone.
    table.add<>("conductor_clusterMembership", Access::read(watchers), [&, membership_unread]() -> Answer {
        if (membership_unread && membership_unread())
            return application_error("the conductor is starting and has not read its log yet");
        return json::encode(membership_json(cluster.membership()));
    });
}

void add_commit_method(MethodTable& table, CommitHandler& commits) {
    table.add_with_caller("conductor_commitUnsafePayload", Access::write(auth::Role::node),
                          [&commits](const Params& params, const Caller& caller) {
                              return commits.commit_json(params, std::string{caller.peer});
                          });
}

void add_server_methods(MethodTable& table, const std::string& version) {
    table.add<>("health_status", Access::read(auth::any_role),
                [text = json::quote(version)]() -> Answer { return text; });
    table.add<>("rpc_modules", Access::read(auth::any_role),
                [text = table.modules()]() -> Answer { return text; });
}

}  // namespace conductor::rpc
