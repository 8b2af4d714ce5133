// The entry point of every command. Each returns the exit code or throws a CommandError. They block and run on
// the main thread.
//
// To add a command, declare it here, define it in one of the folders below, and add its row to
// cli/commands.cpp. Short examples: show_networks() reads, waive_peer_check() changes the cluster.
#pragma once

#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

// show/
int show_status(const Context& context);
int show_health(const Context& context);
int show_config(const Context& context);
int show_members(const Context& context);
int show_log(const Context& context);
int show_networks(const Context& context);

// change/
int transfer(const Context& context);
int pause_members(const Context& context);
int resume_members(const Context& context);
int drain(const Context& context);
/// As drain(). `added` tells whether this run has left the member drained, and has not found it so.
int add_hold(const Context& context, bool& added);
int take_hold_back(const Context& context);
int undrain(const Context& context);
int bootstrap(const Context& context);
int member_add(const Context& context);
int member_promote(const Context& context);
int member_demote(const Context& context);
int member_remove(const Context& context);
int member_replace(const Context& context);
int member_sync(const Context& context);
int sequencer_start(const Context& context);
int sequencer_stop(const Context& context);
int sequencer_move(const Context& context);
int override_on(const Context& context);
int override_off(const Context& context);
int reset_head(const Context& context);
int waive_peer_check(const Context& context);
int rollup_boost_mode(const Context& context);
int reload(const Context& context);
int recover(const Context& context);
int revert(const Context& context);

// doctor/, monitor/
int run_doctor(const Context& context);
int run_monitor(const Context& context);

// host/
int check_configuration(const Context& context);
int instance_create(const Context& context);
int instance_remove(const Context& context);
/// Any command with `--all-networks`.
int run_on_all_networks(const Context& context);

// secure/
int secure_init(const Context& context);

// plugins/
int plugin_list(const Context& context);
int plugin_inspect(const Context& context);
int plugin_validate(const Context& context);
int plugin_try(const Context& context);
int profile_list(const Context& context);
int profile_create(const Context& context);
int profile_show(const Context& context);
int profile_diff(const Context& context);

// cli/
int print_completion(const Context& context);
int print_manual(const Context& context);

}  // namespace conductor::conductorctl
