#include "core/plugin/kinds/sequencer_driver.hpp"

#include <conductor/node_traits.h>

#include <algorithm>
#include <cstring>

#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

using DriverTable = conductor_sequencer_driver;

CallError malformed(const std::string& problem) {
    return {CallOutcome::finished, CONDUCTOR_INTERNAL, "malformed: " + problem};
}

// A block that the driver left zeroed is an error. Otherwise it would look like the head of another chain.
Result<Block, CallError> to_block(const conductor_block& from) {
    Block block;
    block.number = BlockNumber{from.number};
    std::memcpy(block.hash.bytes.data(), from.hash, sizeof from.hash);
    std::memcpy(block.parent.bytes.data(), from.parent, sizeof from.parent);
    block.timestamp_s = from.timestamp_s;
    if (block.hash == BlockHash{}) return malformed("a block without a hash");
    return block;
}

conductor_block to_abi(const Block& from) {
    conductor_block block{};
    std::memcpy(block.hash, from.hash.bytes.data(), sizeof block.hash);
    std::memcpy(block.parent, from.parent.bytes.data(), sizeof block.parent);
    block.number = from.number.value();
    block.timestamp_s = from.timestamp_s;
    return block;
}

Result<Reorganisation, CallError> to_reorganisation(const conductor_reorganisation& from, BlockNumber newest) {
    Reorganisation found;
    if (const auto head = to_block(from.head)) found.head = *head;
    if (const auto settled = to_block(from.settled)) found.settled = *settled;
    if (found.head && found.head->number > newest)
        return malformed("the head " + std::to_string(from.head.number) + " is above the newest block " +
                         std::to_string(newest.value()));
    return found;
}

control::Done done_of(conductor_status status, const BlockHash& head = {}) {
    return {status == CONDUCTOR_ALREADY, head == BlockHash{} ? std::nullopt : std::optional{head}};
}

/// For a function of the table whose only parameter is its output.
template <class Function>
auto query(Function DriverTable::* function) {
    return [function](const DriverTable& table, void* self, const conductor_call& call, auto& out) {
        return (table.*function)(self, &call, &out);
    };
}

bool is_true(std::int32_t value, conductor_status) {
    return value != 0;
}

bool offers_override(const DriverTable& table) {
    return CONDUCTOR_HAS(DriverTable, &table, override_conductor) && table.override_conductor != nullptr;
}

constexpr std::size_t report_bound = std::size_t{1024} * 1024;

conductor_status not_offered(const conductor_call& call, const std::string& function, const char* abi = "0.2") {
    write_to(call.error, "the driver has no function " + function + " (ABI " + abi + ")");
    return CONDUCTOR_UNSUPPORTED;
}

Result<std::string, CallError> whole_report(BoundedText& out, conductor_status) {
    if (!out.cut()) return out.take();
    return CallError{CallOutcome::finished, CONDUCTOR_TRUNCATED, "the driver's report is above 1 MiB"};
}

struct ToldTraits {
    std::uint32_t flags{0};
    BoundedText name{64};
};

Result<control::NodeTraits, CallError> traits_of(const ToldTraits& told, const HostServices& services) {
    const auto has = [&told](std::uint32_t flag) { return (told.flags & flag) != 0; };
    return control::NodeTraits{.name = services.clean(told.name.text()),
                               .refusal_harms = has(CONDUCTOR_REFUSED_COMMIT_HARMS),
                               .polling_disturbs = has(CONDUCTOR_POLLING_DISTURBS),
                               .override_futile = has(CONDUCTOR_OVERRIDE_MAKES_NO_BLOCK),
                               .recognised = !has(CONDUCTOR_NODE_UNRECOGNISED)};
}

}  // namespace

void SequencerDriver::start(std::optional<BlockHash> head, Limit limit, Done<control::Done> done) {
    instance_.call<DriverTable>(
        "start_sequencer", limit, std::make_shared<std::optional<BlockHash>>(head),
        [](const DriverTable& table, void* self, const conductor_call& call, auto& hash) -> conductor_status {
            if (!hash && (table.flags & CONDUCTOR_NEEDS_NO_HEAD) == 0) {
                write_to(call.error, "the driver needs the hash to build on");
                return CONDUCTOR_BAD_CONFIG;
            }
            return table.start_sequencer(self, &call, hash ? hash->bytes.data() : nullptr);
        },
        [](const auto&, conductor_status status) { return done_of(status); }, std::move(done));
}

void SequencerDriver::stop(Limit limit, Done<control::Done> done) {
    instance_.call<DriverTable>(
        "stop_sequencer", limit, std::make_shared<BlockHash>(),
        [](const DriverTable& table, void* self, const conductor_call& call, BlockHash& head) {
            return table.stop_sequencer(self, &call, head.bytes.data());
        },
        [](const BlockHash& head, conductor_status status) { return done_of(status, head); }, std::move(done));
}

void SequencerDriver::active(Limit limit, Done<bool> done) {
    instance_.call<DriverTable>("active", limit, std::make_shared<std::int32_t>(), query(&DriverTable::active),
                                &is_true, std::move(done), lane_);
}

void SequencerDriver::conductor_enabled(Limit limit, Done<bool> done) {
    instance_.call<DriverTable>("conductor_enabled", limit, std::make_shared<std::int32_t>(),
                                query(&DriverTable::conductor_enabled), &is_true, std::move(done));
}

void SequencerDriver::unsafe_head(Limit limit, Done<Block> done) {
    instance_.call<DriverTable>(
        "unsafe_head", limit, std::make_shared<conductor_block>(), query(&DriverTable::unsafe_head),
        [](const conductor_block& out, conductor_status) { return to_block(out); }, std::move(done), lane_);
}

void SequencerDriver::block_at(BlockNumber number, Limit limit, Done<Block> done) {
    instance_.call<DriverTable>(
        "block_at", limit, std::make_shared<conductor_block>(),
        [number](const DriverTable& table, void* self, const conductor_call& call, conductor_block& out) {
            return table.block_at(self, &call, number.value(), &out);
        },
        [number](const conductor_block& out, conductor_status) -> Result<Block, CallError> {
            if (out.number == number.value()) return to_block(out);
            return malformed("block " + std::to_string(out.number) + " instead of block " +
                             std::to_string(number.value()));
        },
        std::move(done), lane_);
}

void SequencerDriver::post_payload(std::string json_envelope, Limit limit, Done<control::Done> done) {
    instance_.call<DriverTable>(
        "post_payload", limit, std::make_shared<std::string>(std::move(json_envelope)),
        [](const DriverTable& table, void* self, const conductor_call& call, const std::string& envelope) {
            return table.post_payload(self, &call, as_slice(envelope));
        },
        [](const auto&, conductor_status status) { return done_of(status); }, std::move(done));
}

void SequencerDriver::payload_at(BlockNumber number, Limit limit, Done<std::string> done) {
    instance_.call<DriverTable>(
        "payload_at", limit, std::make_shared<BoundedText>(payload_bound),
        [number](const DriverTable& table, void* self, const conductor_call& call,
                 BoundedText& out) -> conductor_status {
            if (!CONDUCTOR_HAS(DriverTable, &table, payload_at) || table.payload_at == nullptr)
                return not_offered(call, "payload_at", "0.1");
            return table.payload_at(self, &call, number.value(), out.sink());
        },
        [](BoundedText& out, conductor_status) -> Result<std::string, CallError> {
            if (!out.cut()) return out.take();  // a driver may report success although the sink truncated
            return CallError{CallOutcome::finished, CONDUCTOR_TRUNCATED, "the payload is above 32 MiB"};
        },
        std::move(done));
}

void SequencerDriver::has_override_conductor(Limit limit, Done<bool> done) {
    instance_.call<DriverTable>(
        "override_conductor", limit, std::make_shared<std::int32_t>(),
        [](const DriverTable& table, void*, const conductor_call&, std::int32_t& out) -> conductor_status {
            out = offers_override(table) ? 1 : 0;
            return CONDUCTOR_OK;
        },
        &is_true, std::move(done), lane_);
}

void SequencerDriver::override_conductor(Limit limit, Done<control::Done> done) {
    instance_.call<DriverTable>(
        "override_conductor", limit, std::make_shared<bool>(),
        [](const DriverTable& table, void* self, const conductor_call& call, bool) {
            if (!offers_override(table)) return not_offered(call, "override_conductor");
            return table.override_conductor(self, &call);
        },
        [](bool, conductor_status status) { return done_of(status); }, std::move(done));
}

void SequencerDriver::chain_facts(Limit limit, Done<std::string> done) {
    instance_.call<DriverTable>(
        "chain_facts", limit, std::make_shared<BoundedText>(report_bound),
        [](const DriverTable& table, void* self, const conductor_call& call, BoundedText& out) {
            if (!CONDUCTOR_HAS(DriverTable, &table, chain_facts) || table.chain_facts == nullptr)
                return not_offered(call, "chain_facts");
            return table.chain_facts(self, &call, out.sink());
        },
        &whole_report, std::move(done), lane_);
}

void SequencerDriver::node_status(Limit limit, Done<std::string> done) {
    instance_.call<DriverTable>(
        "node_status", limit, std::make_shared<BoundedText>(report_bound),
        [](const DriverTable& table, void* self, const conductor_call& call, BoundedText& out) {
            if (!CONDUCTOR_HAS(DriverTable, &table, node_status) || table.node_status == nullptr)
                return not_offered(call, "node_status");
            return table.node_status(self, &call, out.sink());
        },
        &whole_report, std::move(done), lane_);
}

void SequencerDriver::reorganisation(const Block& newest, Limit limit, Done<Reorganisation> done) {
    instance_.call<DriverTable>(
        "reorganisation", limit, std::make_shared<conductor_reorganisation>(),
        [block = to_abi(newest)](const DriverTable& table, void* self, const conductor_call& call,
                                 conductor_reorganisation& out) {
            if (!CONDUCTOR_HAS(DriverTable, &table, reorganisation) || table.reorganisation == nullptr)
                return not_offered(call, "reorganisation", "0.3");
            out.size = sizeof out;
            return table.reorganisation(self, &call, &block, &out);
        },
        [number = newest.number](const conductor_reorganisation& out, conductor_status) {
            return to_reorganisation(out, number);
        },
        std::move(done), lane_);
}

void SequencerDriver::node_traits(Limit limit, Done<control::NodeTraits> done) {
    instance_.call<DriverTable>(
        "node_traits", limit, std::make_shared<ToldTraits>(),
        [find = instance_.further_table(CONDUCTOR_NODE_TRAITS)](
            const DriverTable&, void* self, const conductor_call& call, ToldTraits& out) -> conductor_status {
            const auto* table = static_cast<const conductor_node_traits*>(find());
            if (table == nullptr || !CONDUCTOR_HAS(conductor_node_traits, table, read) ||
                table->read == nullptr) {
                write_to(call.error, "the driver has no table " CONDUCTOR_NODE_TRAITS);
                return CONDUCTOR_UNSUPPORTED;
            }
            // A name that is too long must not cost the node its protection.
            const auto status = table->read(self, &call, &out.flags, out.name.sink());
            return status == CONDUCTOR_TRUNCATED && out.name.cut() ? CONDUCTOR_OK : status;
        },
        [&services = instance_.services()](const ToldTraits& told, conductor_status) {
            return traits_of(told, services);
        },
        std::move(done), lane_);
}

}  // namespace conductor::plugin
