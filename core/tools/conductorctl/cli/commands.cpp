// The rows of the command table. After a change, run packaging/completions/generate.
#include "core/tools/conductorctl/commands.hpp"

#include "core/tools/conductorctl/cli/command_table.hpp"

namespace conductor::conductorctl {
namespace {

constexpr bool is_change = true;

Parameter flag_option(std::string name, std::string help, std::string alias = {}) {
    return {.name = std::move(name), .help = std::move(help), .alias = std::move(alias)};
}

Parameter required_argument(std::string name, Value value, std::string help) {
    return {std::move(name), value, "", std::move(help), Count::required};
}

Parameter optional_id() {
    return {"ID", Value::member, "", "The member. Default: the one at --rpc, or the local one."};
}

Parameter several_ids() {
    return {"ID", Value::member, "", "The members. Default: the one at --rpc, or the local one.", Count::any};
}

Parameter yes_option() {
    return flag_option("--yes", "Do not ask for confirmation on a terminal.", "-y");
}

Parameter dry_run_option() {
    return flag_option("--dry-run", "Check and print the plan, but change nothing.", "-n");
}

std::vector<Command> inspect_commands() {
    return {
        {"status",
         show_status,
         "Show every member, the problems and their fixes",
         "Exits with 0 if there is no problem, 3 if there is one, and 4 if no member leads. With a cluster "
         "file of several networks, or on a host with only instances, prints one line for each, and exits with "
         "the worst code. So does --all-networks.",
         {flag_option("--watch", "Redraw until interrupted.", "-w"),
          {"--interval", Value::duration, "TIME", "Time between two redraws.", Count::optional, "1s"}}},
        {"health",
         show_health,
         "Show each health check of each member",
         "Exits with 3 if a member is not healthy or does not respond.",
         {{"ID", Value::member, "", "The members. Default: all.", Count::any}}},
        {"config",
         show_config,
         "Show each option in effect and its source",
         "The source is default, profile, file, environment variable or flag. Marks a value that overrides the "
         "network's profile, differs among the members, or waits for a restart. Secrets are masked. Exits with "
         "3 if a member does not report its options.",
         {{"ID", Value::member, "", "The members. Default: all.", Count::any}}},
        {"members",
         show_members,
         "Show the Raft configuration and its version",
         "",
         {flag_option("--ids", "Print only the ids, one per line.")}},
        {"log",
         show_log,
         "Show recent changes of leadership with their reasons",
         "Each member keeps its last 256 events, also across a restart. Times are in UTC.",
         {{"--last", Value::number, "N", "Number of events.", Count::optional, "50"},
          flag_option("--follow",
                      "Print further events as they come, until interrupted. In JSON each is one line.",
                      "-f")}},
        {"networks", show_networks, "List the networks of the cluster file"},
        {"doctor", run_doctor, "Check ports, clocks, disks, settings and networks",
         "Every member tests its connections to the others, its disk, its certificates, and the network of its "
         "node and engine. Clocks, versions and settings are compared. Each problem comes with its fix. "
         "Changes nothing. --all-networks checks every chain of this host."},
        {"monitor",
         run_monitor,
         "Serve the state of all conductors to Prometheus",
         "Replaces op-conductor-mon, with its configuration file and its metric names. Runs until it is "
         "stopped.",
         {{"FILE", Value::file, "", "The YAML file of op-conductor-mon.", Count::required}}},
    };
}

std::vector<Command> everyday_commands() {
    const auto all = flag_option("--all", "Every member.");
    const Parameter to{"--to", Value::member, "ID", "The next leader. Default: the best-ranked voter."};
    return {
        {"transfer",
         transfer,
         "Transfer leadership and wait for the new leader's blocks",
         "Refuses a target that is paused, unhealthy, behind or not a voter.",
         {to},
         is_change},
        {"pause",
         pause_members,
         "Stop conductors from starting and stopping their sequencers",
         "A running sequencer keeps running, and its blocks are still stored. A paused member does not take "
         "over.",
         {several_ids(), all},
         is_change},
        {"resume",
         resume_members,
         "Let conductors control their sequencers again",
         "",
         {several_ids(), all},
         is_change},
        {"drain",
         drain,
         "Prepare a member for a restart or for maintenance",
         "Transfers leadership away and pauses the member. Refuses if the other voters do not form a majority "
         "without it. --all-networks drains every running chain of this host, or none.",
         {optional_id(),
          to,
          {"--reason", Value::text, "TEXT",
           "Why, for other operators. `status` shows it. Default: maintenance."}},
         is_change},
        {"undrain",
         undrain,
         "Put a member back into service",
         "Waits until the member responds, is healthy and has caught up, then resumes it. --all-networks ends "
         "the drain "
         "of this host, and leaves every other pause as it is.",
         {optional_id()},
         is_change},
        {"rollup-boost-mode",
         rollup_boost_mode,
         "Show or set the execution mode of rollup-boost",
         "Without a mode, shows the current one and the lag of the builder.",
         {{"ID", Value::member, "", "The member. Default: show all."},
          {"MODE", Value::choice, "enabled|disabled|dry_run", "The new mode."},
          {"--debug-rpc", Value::text, "URL",
           "The debug API of rollup-boost. Default: rollup_boost_debug_rpc_url of the cluster file."}},
         is_change},
        {"reload",
         reload,
         "Make the daemon read its configuration again",
         "Lists each changed plugin instance as added, removed, reloaded, kept (the new one failed, and the "
         "daemon's journal has the reason) or needs a restart. Of the options of the program, only tls.* and "
         "auth.* change without a restart. An invalid configuration changes nothing, and each problem is "
         "printed with file, line and column. Needs rpc.enable-admin; without it, send SIGHUP. Exits with 3 if "
         "the daemon does not respond.",
         {optional_id(), yes_option(), dry_run_option()}},
    };
}

std::vector<Command> member_commands() {
    const auto id = required_argument("ID", Value::member, "The member's raft.server.id.");
    const auto address =
        required_argument("RAFT_ADDRESS", Value::text, "host:port of the new member's Raft port.");
    const Parameter rpc{"--member-rpc", Value::text, "URL",
                        "The new member's conductor. Default: from the cluster file or peers.rpc, or else the "
                        "leader's RPC port on the new host."};
    const Parameter version{"--if-version", Value::number, "N",
                            "Refuse unless the configuration has this version."};
    const Parameter file{"CLUSTER_FILE", Value::file, "", "The wanted members. Default: --cluster."};
    return {
        {"bootstrap",
         bootstrap,
         "Form a running cluster from started conductors",
         "Creates the cluster, starts the sequencer, adds the other members and resumes all. Without a file, "
         "the members are those of --rpc or of the local peers.rpc. You can run it at any time. It finishes "
         "an interrupted run. In a formed cluster it only adds new, empty members and applies the file. It "
         "undoes no pause, no stop of a sequencer and no other change of members, but names the command for "
         "each.",
         {file, flag_option("--standby", "Start no sequencer, and leave all members paused.")},
         is_change},
        {"member add",
         member_add,
         "Add a member, or change its Raft address",
         "Adds it as nonvoter, waits until it has caught up, resumes it and promotes it.",
         {id, address, flag_option("--nonvoter", "Do not promote it."), rpc, version},
         is_change},
        {"member promote",
         member_promote,
         "Make a nonvoter a voter",
         "Waits until it has caught up, and resumes it.",
         {id, rpc, version},
         is_change},
        {"member demote",
         member_demote,
         "Make a voter a nonvoter",
         "If it leads, transfers leadership first. Refuses if the remaining voters would have no quorum.",
         {id, version},
         is_change},
        {"member remove",
         member_remove,
         "Remove a member",
         "If it leads, transfers leadership first. Refuses if the remaining voters would have no quorum.",
         {id, version},
         is_change},
        {"member replace",
         member_replace,
         "Replace a member while blocks are produced",
         "Adds the new member, waits until it could take over, and then removes the old one. If both have the "
         "same id or address, the old one is removed first. On a new host, --all-networks needs no arguments: "
         "in each chain the local member replaces the silent one that the local peers.rpc lacks.",
         {required_argument("OLD", Value::member, "The id of the old member."),
          required_argument("NEW", Value::member, "The id of the new member."), address, rpc, version},
         is_change},
        {"member sync",
         member_sync,
         "Make the Raft configuration match the cluster file",
         "Adds, promotes and demotes members and corrects their addresses. Removes none.",
         {file, version},
         is_change},
    };
}

std::vector<Command> emergency_commands() {
    return {
        {"sequencer start",
         sequencer_start,
         "Start the sequencer of a paused leader",
         "",
         {{"ID", Value::member, "", "The member. Default: the leader."}},
         is_change},
        {"sequencer stop",
         sequencer_stop,
         "Stop a sequencer",
         "To stop the leader's sequencer, all voters must be paused.",
         {{"ID", Value::member, "", "The member. Default: the one that sequences."}},
         is_change},
        {"sequencer move",
         sequencer_move,
         "Move sequencing and leadership while all are paused",
         "Stops the active sequencer, waits until the target has its last block, and starts the target on that "
         "block.",
         {required_argument("ID", Value::member, "The target.")},
         is_change},
        {"override on",
         override_on,
         "Produce blocks on one member without a majority",
         "Pauses the member, overrides leadership on its conductor and its node, and starts its sequencer. "
         "Its blocks are not replicated. If another sequencer runs (split brain), the chain forks. If no block "
         "follows, the override is undone, except with --force.",
         {optional_id(),
          {"--for", Value::duration, "TIME",
           "After this time the conductor stops the sequencer and ends the override. Default: a running "
           "override keeps its end, and a new one has none."},
          flag_option("--i-fenced-the-others",
                      "Confirm that the members that time out are down, and not only cut off.")},
         is_change},
        {"override off",
         override_off,
         "End an override and let the leader produce blocks again",
         "The member stays paused, because the node forgets its override only when it restarts.",
         {{"ID", Value::member, "", "The member. Default: the overridden one."}},
         is_change},
        {"reset-head",
         reset_head,
         "Make the leader's newest block the replicated head",
         "For a chain that has stalled because no node has the replicated head. The replicated blocks that the "
         "leader's node lacks are discarded. In any other state it needs rpc.enable-admin on the leader, "
         "unless its node is stopped on another branch.",
         {{"HASH", Value::text, "",
           "The newest block of the leader's node, as conductorctl status has named it."}},
         is_change},
        {"waive-peer-check",
         waive_peer_check,
         "Let the leader start without the reports of other voters",
         "Lasts until the next successful start, and releases the overrides of unreachable members. Make sure "
         "that no unreachable member sequences or has newer blocks.",
         {},
         is_change},
        {"recover",
         recover,
         "Make one survivor a cluster of its own, offline",
         "For a majority that is permanently lost. Run it on the survivor while its conductord is stopped. "
         "Keeps every stored block. Refuses while any old member responds, and lists the machines that must be "
         "fenced.",
         {{"--data-dir", Value::file, "DIR",
           "The survivor's raft.storage.dir. Default: from the local configuration."},
          {"--id", Value::member, "ID",
           "The survivor's raft.server.id. Default: from the local configuration."},
          {"--address", Value::text, "HOST:PORT", "Its Raft address from now on. Default: unchanged."},
          flag_option("--i-fenced-the-others", "Confirm that the listed machines cannot come back."),
          flag_option("--force", "Continue although the Raft log may lack blocks."),
          dry_run_option()}},
        {"revert",
         revert,
         "Give a stopped member's data to op-conductor, offline",
         "Converts the data directory, so that op-conductor starts as the same member. Says what op-conductor "
         "will forget, and refuses what it cannot represent safely. A repeat is harmless.",
         {{"--data-dir", Value::file, "DIR",
           "The member's raft.storage.dir. Default: from the local configuration."},
          {"--id", Value::member, "ID", "The member's raft.server.id. Default: from the local configuration."},
          yes_option(),
          dry_run_option()}},
    };
}

std::vector<Command> host_commands() {
    const auto name = required_argument("NAME", Value::text, "The chain's name, as in conductord@NAME.");
    return {
        {"check", check_configuration, "Check the configuration as the service will read it",
         "Runs the service's ExecStart= as a check, which starts nothing and cannot write to the data. Also "
         "names "
         "a port or a node that another chain of this host has. Exits with 1 after a mistake. --all-networks "
         "checks every chain that runs or is enabled."},
        {"instance create",
         instance_create,
         "Prepare the service of a further chain",
         "Makes its user, its directories and its files, and says what is left to edit. Gives an existing "
         "instance a user of its own, if it is stopped and would start as that user. A repeat changes nothing.",
         {name,
          {"--from", Value::file, "DIR",
           "Check and install the member's files from this folder, or from a backup, and reload the service."},
          flag_option("--drop-old", "With --from: end a rotation, and drop the old tokens and the old CA.")}},
        {"instance remove",
         instance_remove,
         "Delete the Raft log, keys and settings of a stopped instance",
         "Lists what it deletes, and asks. Without a terminal it needs --yes.",
         {name, yes_option(), dry_run_option()}},
    };
}

std::vector<Command> security_commands() {
    return {
        {"secure init",
         secure_init,
         "Write certificates and tokens for mTLS and authentication",
         "Writes a certificate authority (CA), a token for each role, a client certificate for the operator, "
         "and one directory for each member. Changes no member, and replaces no file: a second run adds only "
         "what is missing. Exits with 3 if an existing file is outdated.",
         {required_argument("DIR", Value::file, "The directory for all files. Keep it secret."),
          {"ID=HOST", Value::text, "",
           "A member, and a name or address of its host. Repeat the id for a further one. Default: the members "
           "of the running cluster, of the cluster file or of the local peers.rpc.",
           Count::any},
          {"--replaces", Value::file, "DIR",
           "To rotate the CA: the directory of the old CA. Its tokens are kept."}}},
    };
}

std::vector<Command> plugin_commands() {
    const auto library =
        required_argument("PLUGIN", Value::file, "The path of a library, or the id of a plugin.");
    const Parameter set{"--set", Value::key_value, "KEY=VALUE",
                        "An option of the plugin. Repeat it for a list. For a secret, give its file.",
                        Count::any};
    const auto network = required_argument("NETWORK", Value::text, "A name from profile list.");
    return {
        {"plugin list", plugin_list, "List the installed plugins and their state",
         "Reads the metadata of each library and runs none of its code. If the daemon does not use a plugin or "
         "does not respond, the state is \"installed\"."},
        {"plugin inspect",
         plugin_inspect,
         "Show a library and whether the daemon would load it",
         "",
         {library,
          flag_option("--options", "Load it in a child process and show its options, metrics and reasons.")}},
        {"plugin validate",
         plugin_validate,
         "Run the conformance suite on a library",
         "Checks each plugin in a child process: its metadata, its responses to invalid ids and options, 1000 "
         "instances without memory growth, deadline and cancellation within 50 ms while no node responds, and "
         "no thread, descriptor or signal handler left behind.",
         {library,
          set,
          {"--limit", Value::duration, "TIME", "Timeout for one plugin.", Count::optional, "60s"}}},
        {"plugin try",
         plugin_try,
         "Run a health check, send an observer a test event, or try a driver",
         "PLUGIN may also be the name of a configured instance, or the word driver. Its options then apply. "
         "The daemon is not involved. The endpoints and environment variables are those of the local "
         "configuration. A driver only reads from its node, unless you give --rehearse. Exits with 3 if a "
         "verdict is not healthy or a rule has failed, and with 1 if a run has no result.",
         {library,
          set,
          {"--repeat", Value::number, "N", "Run one instance N times, at its interval.", Count::optional},
          flag_option("--rehearse",
                      "Start and stop the node of a driver, which then publishes blocks. Only for a node that "
                      "is in no running cluster."),
          yes_option()}},
        {"profile list", profile_list, "List the known networks"},
        {"profile create",
         profile_create,
         "Write the profile of a chain from its rollup.json",
         "The profile has only chain parameters. The daemon derives the health check thresholds from the block "
         "time.",
         {required_argument("NETWORK", Value::text, "The name for the network."),
          required_argument("SOURCE", Value::file, "The chain's rollup.json, or the URL of a running op-node."),
          {"--to", Value::file, "DIR", "The directory for the file.", Count::optional,
           "/etc/conductord/networks.d"},
          flag_option("--force", "Replace a file of that name.")}},
        {"profile show", profile_show, "Show the parameters and thresholds of a network", "", {network}},
        {"profile diff",
         profile_diff,
         "Compare two networks, or one with the defaults",
         "",
         {network, {"OTHER", Value::text, "", "The second network."}}},
    };
}

std::vector<Command> shell_commands() {
    return {
        {"completion",
         print_completion,
         "Print the completion script for a shell",
         "",
         {{"SHELL", Value::choice, "bash|zsh|fish", "The shell.", Count::required}}},
        {"manual", print_manual, "Print the manual page as roff"},
    };
}

}  // namespace

const std::vector<Section>& sections() {
    static const std::vector<Section> table{{"Inspect", inspect_commands()},
                                            {"Every day", everyday_commands()},
                                            {"Members", member_commands()},
                                            {"Emergencies", emergency_commands()},
                                            {"This host", host_commands()},
                                            {"Security", security_commands()},
                                            {"Plugins and networks", plugin_commands()},
                                            {"Shell", shell_commands()}};
    return table;
}

const std::vector<Parameter>& global_options() {
    static const std::vector<Parameter> table{
        {"--rpc", Value::text, "URL",
         "Any member's conductor. Separate several with commas. Default: from the local daemon's "
         "configuration.",
         Count::any, "", "CONDUCTORCTL_RPC"},
        {"--cluster", Value::file, "FILE", "A cluster file, such as op-conductor-ops' config.toml.",
         Count::optional, "", "CONDUCTORCTL_CLUSTER", "-c"},
        {"--network", Value::text, "NAME",
         "The chain: a network of the cluster file, or the service conductord@NAME on this host.",
         Count::optional, "", "CONDUCTORCTL_NETWORK"},
        flag_option("--all-networks",
                    "For status, doctor, check, drain, undrain and member replace: every chain of this host. "
                    "For status and doctor with a cluster file: all its networks."),
        {"--except", Value::text, "NAME", "With --all-networks: leave this chain out. May be repeated.",
         Count::any},
        {"--cert", Value::file, "FILE",
         "PEM file of the CA certificates for https and for the members' TLS. Replaces cert_path and the local "
         "tls.ca.",
         Count::optional, "", "CONDUCTOR_CERT"},
        {"--token-file", Value::file, "FILE",
         "A file with a token of auth.file. Default: the local daemon's first operator token.", Count::optional,
         "", "CONDUCTORCTL_TOKEN_FILE"},
        {"--client-cert", Value::file, "FILE", "PEM file of a client certificate, instead of a token.",
         Count::optional, "", "CONDUCTORCTL_CLIENT_CERT"},
        {"--client-key", Value::file, "FILE", "PEM file of its key. Default: the file of --client-cert.",
         Count::optional, "", "CONDUCTORCTL_CLIENT_KEY"},
        {"--timeout", Value::duration, "TIME",
         "Time for a member to respond. Default: 2s for its status, 5s otherwise."},
        {"--output", Value::choice, "table|json", "The output format.", Count::optional, "table", "", "-o"},
        {"--config", Value::file, "FILE",
         "The local daemon's TOML file. Default: conductord.toml beside --env-file."},
        {"--env-file", Value::file, "FILE", "The local daemon's environment variables.", Count::optional,
         "/etc/conductord/conductord.env", "CONDUCTORCTL_ENV_FILE"},
        {"--directory", Value::file, "DIR", "Search this directory for plugins first. May be repeated.",
         Count::any},
        flag_option("--help", "Show the help of the program or of a command.", "-h"),
        flag_option("--version", "Show the version."),
    };
    return table;
}

const std::vector<Parameter>& change_options() {
    static const std::vector<Parameter> table{
        yes_option(),
        dry_run_option(),
        flag_option("--force", "Continue although a safety check fails."),
        {"--wait", Value::duration, "TIME", "Time for each step to take effect.", Count::optional, "1m"},
    };
    return table;
}

const std::vector<std::string>& exit_code_meanings() {
    static const std::vector<std::string> table{"done", "failed or refused", "usage", "degraded", "no leader"};
    return table;
}

}  // namespace conductor::conductorctl
