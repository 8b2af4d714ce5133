// Simulates older and newer hosts: each bundled library gets tables that end early at a guard page, and tables
// with unknown members appended.
#include <sys/mman.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <conductor/testing/rules.hpp>
#include <cstring>
#include <filesystem>
#include <memory>

namespace testing = conductor::testing;

namespace {

/// A table that is directly followed by an inaccessible page.
template <class T>
class GuardedTable {
public:
    /// Bytes beyond `T` stand for future members.
    GuardedTable(const T& table, std::size_t size) : page_{static_cast<std::size_t>(::sysconf(_SC_PAGESIZE))} {
        base_ = static_cast<unsigned char*>(
            ::mmap(nullptr, 2 * page_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
        REQUIRE(base_ != MAP_FAILED);
        REQUIRE(::mprotect(base_ + page_, page_, PROT_NONE) == 0);
        auto* at = base_ + page_ - size;
        std::memset(at, 0xee, size);
        std::memcpy(at, &table, std::min(size, sizeof table));
        const auto stated = static_cast<std::uint32_t>(size);
        std::memcpy(at, &stated, sizeof stated);  // each begins with its size
        table_ = reinterpret_cast<T*>(at);
    }
    ~GuardedTable() { ::munmap(base_, 2 * page_); }
    GuardedTable(const GuardedTable&) = delete;
    GuardedTable& operator=(const GuardedTable&) = delete;
    [[nodiscard]] T* get() const { return table_; }

private:
    std::size_t page_;
    unsigned char* base_{nullptr};
    T* table_{nullptr};
};

enum class TableId { host, call, log, clock, config, metrics, rpc, finding, transfer };

constexpr std::pair<TableId, std::size_t> tables[] = {
    {TableId::host, sizeof(conductor_host)},        {TableId::call, sizeof(conductor_call)},
    {TableId::log, sizeof(conductor_log)},          {TableId::clock, sizeof(conductor_clock)},
    {TableId::config, sizeof(conductor_config)},    {TableId::metrics, sizeof(conductor_metrics)},
    {TableId::rpc, sizeof(conductor_rpc)},          {TableId::finding, sizeof(conductor_finding)},
    {TableId::transfer, sizeof(conductor_transfer)}};

/// The kit's host with one table resized to `bytes`.
class LyingHost : public testing::Host {
public:
    LyingHost(TableId table_id, std::size_t bytes) : resized_{table_id}, bytes_{bytes} {
        node().answers("optimism_syncStatus",
                       R"({"unsafe_l2":{"number":1,"timestamp":1},"safe_l2":{"number":1,"timestamp":1}})");
        node().answers("opp2p_peerStats", R"({"connected":1})").page("", 200, "{}");
        log_ = make<conductor_log>(TableId::log, CONDUCTOR_LOG);
        clock_ = make<conductor_clock>(TableId::clock, CONDUCTOR_CLOCK);
        config_ = make<conductor_config>(TableId::config, CONDUCTOR_CONFIG);
        metrics_ = make<conductor_metrics>(TableId::metrics, CONDUCTOR_METRICS);
        rpc_ = make<conductor_rpc>(TableId::rpc, CONDUCTOR_RPC);
        service = &LyingHost::table_of;
        if (table_id != TableId::host) return;
        if (bytes < sizeof(conductor_host))
            short_ = std::make_unique<GuardedTable<conductor_host>>(*this, bytes);
        size = static_cast<std::uint32_t>(bytes);
    }
    [[nodiscard]] const conductor_host* table() const { return short_ ? short_->get() : this; }
    [[nodiscard]] std::size_t size_of(TableId table_id, std::size_t bytes) const {
        return table_id == resized_ ? bytes_ : bytes;
    }

private:
    template <class T>
    std::unique_ptr<GuardedTable<T>> make(TableId table_id, const char* id) {
        return std::make_unique<GuardedTable<T>>(*static_cast<const T*>(service(this, id)),
                                                 size_of(table_id, sizeof(T)));
    }
    static const void* table_of(const conductor_host* host, const char* id) {
        const auto& lying = static_cast<const LyingHost&>(*host);
        const std::string_view wanted{id};
        if (wanted == CONDUCTOR_LOG) return lying.log_->get();
        if (wanted == CONDUCTOR_CLOCK) return lying.clock_->get();
        if (wanted == CONDUCTOR_CONFIG) return lying.config_->get();
        if (wanted == CONDUCTOR_METRICS) return lying.metrics_->get();
        return lying.rpc_->get();
    }

    TableId resized_;
    std::size_t bytes_;
    std::unique_ptr<GuardedTable<conductor_host>> short_;
    std::unique_ptr<GuardedTable<conductor_log>> log_;
    std::unique_ptr<GuardedTable<conductor_clock>> clock_;
    std::unique_ptr<GuardedTable<conductor_config>> config_;
    std::unique_ptr<GuardedTable<conductor_metrics>> metrics_;
    std::unique_ptr<GuardedTable<conductor_rpc>> rpc_;
};

/// Calls a health check or strategy with a resized argument table. The other kinds have no such argument.
void call_plugin(const LyingHost& host, std::string_view kind, const void* table, void* self,
                 const conductor_call* call) {
    if (kind == CONDUCTOR_HEALTH_CHECK) {
        conductor_finding finding{};
        finding.reason.append = finding.detail.append = nullptr;
        const GuardedTable<conductor_finding> guarded{finding, host.size_of(TableId::finding, sizeof finding)};
        (void)static_cast<const conductor_health_check*>(table)->judge(self, call, guarded.get());
    } else if (kind == CONDUCTOR_LEADER_TRANSFER) {
        conductor_member member{};
        member.id = conductor::text("a");
        member.voter = 1;
        conductor_transfer transfer{};
        transfer.member_count = 1;
        transfer.member_stride = sizeof member;
        transfer.members = &member;
        transfer.emit = [](void*, std::uint32_t) -> std::int32_t { return 0; };
        const GuardedTable<conductor_transfer> guarded{transfer,
                                                       host.size_of(TableId::transfer, sizeof transfer)};
        (void)static_cast<const conductor_leader_transfer*>(table)->rank(self, call, guarded.get());
    } else {
        for (const auto& function : testing::work_calls(kind, table)) (void)function.run(self, *call);
    }
}

/// Runs one instance from creation to destruction. False if it could not be created.
bool run_instance(const testing::Library& library, const conductor_descriptor& plugin, LyingHost& host) {
    testing::fill_in(host, plugin);
    if (std::string_view{plugin.id} == "io.conductord.op-node-sync")
        host.option("unsafe_interval", std::int64_t{9});
    if (std::string_view{plugin.id} == "io.conductord.disk") host.option("paths", std::string{"/"});
    for (const std::string_view id : {"io.conductord.http", "io.conductord.webhook"})
        if (id == plugin.id) host.option("endpoint", std::string{"node"});
    for (const std::string_view id : {"io.conductord.exec", "io.conductord.program"})
        if (id == plugin.id) host.option("command", std::string{"/bin/true"});
    const testing::Call real;
    conductor_call full_call{real};
    full_call.cancelled = [](const conductor_call*) -> std::int32_t {
        return 0;
    };  // the kit's function would read beyond the table
    const GuardedTable<conductor_call> call{full_call, host.size_of(TableId::call, sizeof(conductor_call))};
    const conductor_plugin* created = nullptr;
    if (library.entry().create(plugin.id, host.table(), call.get(), &created) < 0) return false;
    REQUIRE(created != nullptr);
    (void)created->start(created->self, call.get());
    call_plugin(host, plugin.kind, created->extension(created->self, plugin.kind), created->self, call.get());
    created->stop(created->self, call.get());
    created->destroy(created->self);
    return true;
}

}  // namespace

TEST_CASE("a plugin never accesses memory beyond the stated size of a table", "[sdk][abi][lying]") {
    constexpr std::size_t beyond = 64;  // extra bytes of a newer host
    int refused = 0;
    for (const auto& file : std::filesystem::directory_iterator{CONDUCTOR_PLUGINS}) {
        if (file.path().extension() != ".so") continue;
        const testing::Library library{file.path().string()};
        for (const auto* plugin : library.plugins()) {
            for (const auto& [table_id, full_size] : tables) {
                for (std::size_t bytes = 8; bytes <= full_size + beyond; bytes += 8) {
                    CAPTURE(plugin->id, static_cast<int>(table_id), bytes);
                    LyingHost host{table_id, bytes};
                    const bool created = run_instance(library, *plugin, host);
                    // Complete and longer tables must work. A short host or call table must be refused.
                    if (bytes >= full_size) CHECK(created);
                    if (bytes < full_size && (table_id == TableId::host || table_id == TableId::call))
                        CHECK_FALSE(created);
                    refused += created ? 0 : 1;
                }
            }
        }
    }
    CHECK(refused > 100);  // proves that short tables were really passed
}
