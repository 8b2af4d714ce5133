#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "core/conductor/payload/scalar.hpp"
#include "core/conductor/payload/transcode.hpp"
#include "tests/simnode/fault_spec.hpp"
#include "tests/simnode/json.hpp"
#include "tests/simnode/methods.hpp"

namespace conductor::simnode {

namespace asio = boost::asio;
using namespace std::chrono_literals;
using rpc::Access;
using rpc::Answer;
using rpc::RpcError;

namespace {

constexpr std::uint64_t longest_span_ms = 3'600'000;

RpcError bad(std::string why) {
    return {rpc::code::invalid_params, std::move(why), {}};
}

std::string calls_json(const RpcPort& rpc_port) {
    JsonObject out;
    for (const auto& [name, count] : rpc_port.calls())
        out.raw(name.empty() ? "?" : name, std::to_string(count));
    return out.done();
}

std::string block_ref(const Envelope& block) {
    JsonObject out;
    out.number("number", block.number.value());
    out.text("hash", to_hex(block.hash));
    out.text("parentHash", to_hex(block.parent));
    out.number("timestamp", block.timestamp_s);
    return out.done();
}

std::string status(const ControlTargets& all) {
    const auto& node = all.node;
    JsonObject out;
    out.raw("head", block_ref(node.chain().head()));
    out.raw("own_head", block_ref(node.own_head()));
    out.raw("safe_head", block_ref(node.chain().safe_head()));
    out.flag("active", node.active());
    out.flag("committing", node.committing());
    out.flag("overridden", node.conductor.overridden());
    out.flag("lagging", node.misbehaviour.lagging);
    out.flag("stalled", node.misbehaviour.stalled);
    out.flag("cl_open", all.consensus.is_open());
    out.flag("el_open", all.execution.is_open());
    out.number("peers", node.gossip.peer_count());
    out.number("sealed", node.counts.sealed);
    out.number("unpublished", node.counts.unpublished);
    out.number("flashblocks", node.counts.flashblocks);
    out.number("commits_failed", node.counts.commits_failed);
    out.text("last_commit_error", node.counts.last_commit_error);
    out.number("gossip_sent", node.gossip.sent);
    out.number("gossip_dropped", node.gossip.dropped);
    out.number("gossip_imported", node.counts.imported);
    out.number("gossip_ignored", node.counts.ignored);
    out.number("gossip_refused", node.counts.refused);
    out.number("resets", node.first_reset.count());
    out.flag("resetting", node.first_reset.runs());
    out.number("replaced", node.replaced());
    out.number("queued", node.chain().queued());
    out.raw("cl_calls", calls_json(all.consensus));
    out.raw("el_calls", calls_json(all.execution));
    return out.done();
}

std::string heads_json(const HeadLog& log, std::uint64_t after) {
    std::string out{"["};
    for (const auto& entry : log.entries()) {
        if (entry.sequence <= after) continue;
        JsonObject item;
        item.number("seq", entry.sequence);
        item.number("number", entry.number);
        item.text("hash", to_hex(entry.hash));
        item.number("unix_ms", entry.unix_ms);
        item.number("commit_us", static_cast<std::uint64_t>(entry.commit.count()));
        if (out.size() > 1) out += ',';
        out += item.done();
    }
    return out + "]";
}

RpcPort* surface_of(ControlTargets& all, const std::string& name) {
    if (name == "cl") return &all.consensus;
    return name == "el" ? &all.execution : nullptr;
}

Answer set_fault(ControlTargets& all, const std::string& name, const json::RawValue& spec) {
    auto* const rpc_port = surface_of(all, name);
    if (rpc_port == nullptr) return bad("no surface: " + name);
    auto fault = read_fault(spec);
    if (!fault) return bad(fault.error());
    rpc_port->faults.set(std::move(*fault));
    return done();
}

Answer set_peers(Node& node, const json::RawValue& list) {
    if (list.kind != json::Kind::array) return bad("peers are an array of URLs");
    std::vector<Endpoint> peers;
    json::ElementCursor elements{list};
    while (const auto element = elements.next()) {
        if (element->kind != json::Kind::string) return bad("a peer is not a string");
        const auto endpoint = parse_endpoint(json::unescape(element->raw));
        if (!endpoint) return bad(endpoint.error().text);
        peers.push_back(*endpoint);
    }
    node.gossip.set_peers(peers);
    return done();
}

Answer set_link(Node& node, const std::string& state, const std::optional<std::string>& url) {
    if (state != "up" && state != "cut" && state != "silent") return bad("no state: " + state);
    auto link = state == "up" ? Link::up : Link::cut;
    if (state == "silent") link = Link::silent;
    return node.gossip.set_link(link, url) ? done() : bad("no such peer");
}

Answer answer_keepalive(const Node& node) {
    if (node.consensus_state() == ProgramState::dead) return rpc::application_error("op-node is dead");
    return node.consensus_state() == ProgramState::frozen ? done() : json::quote(node.peer_id);
}

Answer set_conductor(Node& node, const std::string& url) {
    if (url.empty()) {
        node.conductor.set_endpoint(std::nullopt);
        return done();
    }
    const auto endpoint = parse_endpoint(url);
    if (!endpoint) return bad(endpoint.error().text);
    node.conductor.set_endpoint(*endpoint);
    return done();
}

// Retries, because another socket may have taken the port while it was closed.
asio::awaitable<Answer> open(RpcPort& rpc_port) {
    asio::steady_timer timer{co_await asio::this_coro::executor};
    std::string why;
    for (int attempt = 0; attempt < 100 && !rpc_port.is_open(); ++attempt) {
        const auto opened = rpc_port.open();
        if (opened) break;
        why = opened.error().text;
        timer.expires_after(50ms);
        co_await timer.async_wait(asio::use_awaitable);
    }
    if (!rpc_port.is_open()) co_return rpc::application_error(why);
    co_return done();
}

asio::awaitable<Answer> set_listener(RpcPort* rpc_port, bool listens) {
    if (rpc_port == nullptr) co_return bad("the surface is cl or el");
    if (!listens) {
        co_await rpc_port->close();
        co_return done();
    }
    co_return co_await open(*rpc_port);
}

asio::awaitable<Answer> set_program(ControlTargets all, std::string name, std::string word) {
    auto* const rpc_port = surface_of(all, name);
    if (rpc_port == nullptr) co_return bad("the surface is cl or el");
    if (word != "running" && word != "frozen" && word != "dead") co_return bad("no state: " + word);
    auto state = word == "running" ? ProgramState::running : ProgramState::frozen;
    if (word == "dead") state = ProgramState::dead;
    if (rpc_port == &all.consensus)
        all.node.set_consensus_state(state);
    else
        all.node.set_engine_state(state);
    if (state == ProgramState::frozen) {
        rpc_port->hold_until(now() + 24h);
        co_return done();
    }
    auto answer = co_await set_listener(rpc_port, state == ProgramState::running);
    rpc_port->hold_until(now());
    co_return answer;
}

asio::awaitable<Answer> restart(ControlTargets all, std::uint64_t down_ms, bool active,
                                std::uint64_t lost_blocks) {
    if (down_ms > 25'000) co_return bad("longer than 25 s");
    co_await all.consensus.close();
    all.node.restarted(lost_blocks);
    asio::steady_timer timer{co_await asio::this_coro::executor, std::chrono::milliseconds{down_ms}};
    co_await timer.async_wait(asio::use_awaitable);
    if (active) all.node.start_unasked();
    co_return co_await open(all.consensus);
}

asio::awaitable<Answer> drop_by_l1(Node& node, json::RawValue block, std::string when) {
    BlockHash hash;
    const auto read = payload::read_fixed(block, {"", "", "common.Hash"}, hash.bytes);
    if (!read) co_return bad(read.error().text);
    if (when != "now" && when != "with-engine" && when != "later") co_return bad("no kind of notice: " + when);
    auto notice = when == "now" ? Notice::now : Notice::later;
    if (when == "with-engine") notice = Notice::with_engine;
    auto dropping = node.drop_by_l1(hash, notice);
    co_return co_await std::move(dropping);
}

Answer schedule_fork(Node& node, std::uint64_t first_block, const std::string& kind) {
    if (kind != "fields" && kind != "hidden-fields" && kind != "hash") return bad("no kind of fork: " + kind);
    node.hard_fork = {kind == "hash" ? HardFork::hash_rule : HardFork::fields, first_block, kind == "fields"};
    return done();
}

const Envelope* known_block(const Node& node, const json::RawValue& which) {
    BlockHash hash;
    return payload::read_fixed(which, {"", "", "common.Hash"}, hash.bytes) ? node.chain().find(hash) : nullptr;
}

void add_protocol_changes(rpc::MethodTable& table, Node& node, Access write) {
    table.add<std::uint64_t, std::optional<std::string>>(
        "sim_hardFork", write, [&node](std::uint64_t first_block, const std::optional<std::string>& kind) {
            return schedule_fork(node, first_block, kind.value_or("fields"));
        });
    table.add<std::string, std::optional<std::uint64_t>>(
        "sim_forkTime", write, [&node](const std::string& name, std::optional<std::uint64_t> unix_s) -> Answer {
            if (!ForkTimes::is_name(name)) return bad("not the name of a fork: " + name);
            node.fork_times.set(name, unix_s);
            return done();
        });
    table.add<json::RawValue>("sim_engineShows", write, [&node](const json::RawValue& which) -> Answer {
        const auto* const block = known_block(node, which);
        if (block == nullptr) return bad("no such block");
        node.engine_shows = *block;
        return done();
    });
    table.add<json::RawValue>("sim_followSource", write, [&node](const json::RawValue& which) -> Answer {
        const auto* const block = known_block(node, which);
        return block == nullptr ? bad("no such block") : node.follow_source(block->hash);
    });
}

std::string_view name_of(Imported outcome) {
    switch (outcome) {
        case Imported::new_head:
            return "imported";
        case Imported::known:
            return "known";
        case Imported::old:
            return "old";
        case Imported::queued:
            return "queued";
        case Imported::ignored:
            return "ignored";
        case Imported::full:
            return "full";
        case Imported::invalid:
            return "invalid";
    }
    return "";
}

http::HttpResponse gossip(Node& node, std::string_view body, Stored stored) {
    auto block = payload::envelope_from_json(body);
    if (!block) return http::text_response(400, block.error().message);
    const auto outcome = node.receive(*block, stored);
    return outcome ? http::text_response(200, name_of(*outcome))
                   : http::text_response(400, outcome.error().text);
}

void add_faults(rpc::MethodTable& table, ControlTargets& all, Access write) {
    table.add<std::string, json::RawValue>(
        "sim_fault", write,
        [&all](const std::string& name, const json::RawValue& spec) { return set_fault(all, name, spec); });
    table.add<>("sim_clearFaults", write, [&all] {
        all.consensus.faults.clear_all();
        all.execution.faults.clear_all();
        all.consensus.latency = 0ms;
        all.execution.latency = 0ms;
        all.node.misbehaviour = {};
        return done();
    });
    table.add<std::string>("sim_refuseStart", write, [&all](const std::string& text) {
        Fault fault;
        fault.kind = Fault::Kind::error;
        fault.method = "admin_startSequencer";
        fault.code = rpc::code::application;
        fault.text = text;
        all.consensus.faults.clear(fault.method);
        if (!text.empty()) all.consensus.faults.set(fault);
        return done();
    });
    table.add<std::string, bool>("sim_listener", write, [&all](const std::string& name, bool listens) {
        return set_listener(surface_of(all, name), listens);
    });
    all.node.engine_dies = [&all] { return set_program(all, "el", "dead"); };
    table.add<std::string, std::string>(
        "sim_program", write,
        [&all](const std::string& name, const std::string& state) { return set_program(all, name, state); });
    table.add<std::uint64_t, std::optional<bool>, std::optional<std::uint64_t>>(
        "sim_restart", write,
        [&all](std::uint64_t down_ms, std::optional<bool> active, std::optional<std::uint64_t> lost_blocks) {
            return restart(all, down_ms, active.value_or(false), lost_blocks.value_or(0));
        });
}

void add_slowness(rpc::MethodTable& table, ControlTargets& all, Access write) {
    table.add<std::string, std::uint64_t>("sim_latency", write,
                                          [&all](const std::string& name, std::uint64_t ms) {
                                              auto* const rpc_port = surface_of(all, name);
                                              if (rpc_port == nullptr)
                                                  return Answer{bad("the surface is cl or el")};
                                              if (ms > 25'000) return Answer{bad("longer than 25 s")};
                                              rpc_port->latency = std::chrono::milliseconds{ms};
                                              return done();
                                          });
    table.add<std::uint64_t, std::optional<bool>>(
        "sim_pause", write, [&all](std::uint64_t ms, std::optional<bool> silent) {
            if (ms > longest_span_ms) return Answer{bad("longer than an hour")};
            const Instant end = now() + std::chrono::milliseconds{ms};
            all.node.pause_until(end);
            if (silent.value_or(false)) all.consensus.hold_until(std::max(end, all.consensus.held_until()));
            return done();
        });
    table.add<std::uint64_t, std::uint64_t>(
        "sim_heavyBlocks", write, [&all](std::uint64_t every, std::uint64_t ms) {
            if (ms > longest_span_ms) return Answer{bad("longer than an hour")};
            all.node.misbehaviour.heavy_every = every;
            all.node.misbehaviour.heavy_time = std::chrono::milliseconds{ms};
            return done();
        });
}

void add_node_commands(rpc::MethodTable& table, Node& node, Access write) {
    auto& ill = node.misbehaviour;
    const auto add_flag = [&](const char* name, bool& flag) {
        table.add<bool>(name, write, [&flag](bool on) {
            flag = on;
            return done();
        });
    };
    add_flag("sim_followForks", node.follows_forks);
    add_flag("sim_conductorFlags", node.has_conductor_flags);
    add_flag("sim_signerFails", ill.signer_fails);
    add_flag("sim_lag", ill.lagging);
    add_flag("sim_engineAhead", ill.engine_ahead);
    add_flag("sim_hideL1", ill.hides_l1);
    add_flag("sim_behindL1", ill.behind_l1);
    add_flag("sim_headless", ill.headless);
    add_flag("sim_importsFirst", node.imports_first);
    add_flag("sim_engineDiesInImport", ill.engine_dies_in_import);
    add_flag("sim_unstarted", ill.unstarted);
    add_flag("sim_light", ill.light);
    add_flag("sim_safeAtHead", ill.safe_at_head);
    add_flag("sim_stall", ill.stalled);
    add_flag("sim_sync", ill.syncs);
    add_flag("sim_falseBlocks", ill.false_blocks);
    add_flag("sim_buildInvalid", ill.builds_invalid);
    table.add<json::RawValue>("sim_claimSync", write, [&ill](const json::RawValue& result) {
        ill.sync_claim = result.raw;
        return done();
    });
    table.add<json::RawValue, json::RawValue>(
        "sim_claimBlock", write, [&ill](const json::RawValue& which, const json::RawValue& result) {
            ill.block_claim = {std::string{which.raw}, std::string{result.raw}};
            return done();
        });
    table.add<bool>("sim_conductorEnabled", write, [&ill](bool enabled) {
        ill.conductor_enabled = enabled;
        return done();
    });
    table.add<std::optional<std::uint64_t>>("sim_peerCount", write, [&ill](std::optional<std::uint64_t> count) {
        if (count && *count > 10'000) return Answer{bad("too many peers")};
        ill.peers = count;
        return done();
    });
    table.add<std::uint64_t, std::uint64_t>("sim_skew", write,
                                            [&ill](std::uint64_t unsafe, std::uint64_t safe) {
                                                ill.unsafe_skew_s = unsafe;
                                                ill.safe_skew_s = safe;
                                                return done();
                                            });
    const auto add_span = [&](const char* name, std::chrono::milliseconds& span) {
        table.add<std::uint64_t>(name, write, [&span](std::uint64_t ms) {
            if (ms > longest_span_ms) return Answer{bad("longer than an hour")};
            span = std::chrono::milliseconds{ms};
            return done();
        });
    };
    add_span("sim_insertDelay", ill.insert_delay);
    add_span("sim_buildTime", ill.build_time);
    add_span("sim_importTime", ill.import_time);
    add_span("sim_ownImportTime", ill.own_import_time);
    add_span("sim_gossipDelay", ill.gossip_delay);
    add_span("sim_publishLimit", ill.publish_limit);
    add_span("sim_resetTime", ill.reset_time);
    table.add<std::string>("sim_like", write, [&node](const std::string& name) {
        const auto flavour = flavour_named(name);
        if (!flavour) return Answer{bad("no such node: " + name)};
        node.become(*flavour);
        return done();
    });
    table.add<std::uint64_t>("sim_nestedFork", write, [&node](std::uint64_t unix_s) {
        node.azul_time = unix_s;
        return done();
    });
    table.add<std::uint64_t>("sim_slots", write, [&node](std::uint64_t first_slot_ms) {
        if (first_slot_ms / 1000 > UINT32_MAX) return Answer{bad("not a time in milliseconds")};
        node.keep_slots(first_slot_ms);
        return done();
    });
    table.add<std::uint64_t, std::optional<bool>>(
        "sim_restartEngine", write, [&node](std::uint64_t lost, std::optional<bool> keeps_blocks) {
            if (lost == 0 || lost > node.chain().head().number.value())
                return Answer{bad("not from 1 to all blocks")};
            node.engine_restarted(lost, keeps_blocks.value_or(false));
            return done();
        });
    table.add<>("sim_stopDeriving", write, [&node] {
        node.misbehaviour.derived_until = node.chain().own_head().number.value() + 1;
        return done();
    });
    table.add<>("sim_stopSequencing", write, [&node] {
        node.stop_sequencing();
        return done();
    });
    table.add<std::uint64_t, std::uint64_t>("sim_fork", write,
                                            [&node](std::uint64_t depth, std::uint64_t count) {
                                                if (count > 256) return Answer{bad("more than 256 blocks")};
                                                node.fork(depth, count);
                                                return done();
                                            });
    table.add<json::RawValue, std::string>(
        "sim_dropByL1", write,
        [&node](json::RawValue block, const std::string& when) { return drop_by_l1(node, block, when); });
    table.add<std::uint64_t, std::uint64_t>(
        "sim_derive", write,
        [&node](std::uint64_t parent, std::uint64_t count) { return node.derive(parent, count); });
    table.add<json::RawValue>("sim_peers", write,
                              [&node](const json::RawValue& list) { return set_peers(node, list); });
    table.add<std::string>("sim_conductor", write,
                           [&node](const std::string& url) { return set_conductor(node, url); });
}

}  // namespace

void add_control_methods(RpcPort& rpc_port, ControlTargets& all) {
    auto& table = rpc_port.methods;
    auto& node = all.node;
    add_faults(table, all, Access::write(auth::any_role));
    add_slowness(table, all, Access::write(auth::any_role));
    add_node_commands(table, node, Access::write(auth::any_role));
    add_protocol_changes(table, node, Access::write(auth::any_role));
    table.add<std::string, std::optional<std::string>>(
        "sim_link", Access::write(auth::any_role),
        [&node](const std::string& state, const std::optional<std::string>& url) {
            return set_link(node, state, url);
        });
    table.add<>("sim_peerId", Access::read(auth::any_role), [&node] { return answer_keepalive(node); });
    table.add<>("sim_status", Access::read(auth::any_role), [&all]() -> Answer { return status(all); });
    table.add<std::uint64_t>(
        "sim_produced", Access::read(auth::any_role),
        [&node](std::uint64_t after) -> Answer { return heads_json(node.produced(), after); });
    table.add<std::uint64_t>(
        "sim_imported", Access::read(auth::any_role),
        [&node](std::uint64_t after) -> Answer { return heads_json(node.imported(), after); });
    table.add<std::uint64_t>(
        "sim_payload", Access::read(auth::any_role), [&node](std::uint64_t number) -> Answer {
            const auto* const block = node.chain().at(number);
            return block == nullptr || !node.programs_run() ? std::string{"null"}
                                                            : payload::envelope_to_json(*block);
        });
    for (const auto stored : {Stored::yes, Stored::no})
        rpc_port.posts.emplace(gossip_path(stored),
                               [&node, stored](std::string_view body) { return gossip(node, body, stored); });
}

}  // namespace conductor::simnode
