// Replacing a plugin instance while the control loop keeps calling it.
#include "core/daemon/plugins/plugin_rebuild.hpp"

#include <boost/asio/post.hpp>

#include "tests/unit/daemon/port_doubles.hpp"

using namespace conductor;
using namespace conductor::daemon;
using namespace conductor::daemon::test;

namespace {

plugin::LoadedPlugin load_sample(const std::string& id) {
    const auto file = std::filesystem::path{CONDUCTOR_SAMPLE_PLUGINS} / "sample.so";
    const auto notes = plugin::read_notes(file);
    REQUIRE(notes);
    const auto mapped = plugin::load_library(file, *notes);
    REQUIRE(mapped);
    for (const auto& one : (*mapped)->plugins)
        if (one.id == id) return {*mapped, &one, false};
    FAIL("no plugin " << id);
    return {};
}

/// One slot with its instance and pending replacements.
class SlotFixture {
public:
    explicit SlotFixture(const std::string& id, const std::string& mode, plugin::WorkerLimits limits = {})
        : loaded_{load_sample(id)}, limits_{limits}, slot_{make(options(mode))} {
        bool open = false;
        slot_->open(5s, [&](const auto& opened) { open = opened.has_value(); });
        REQUIRE(until([&] { return open; }));
        port_ = std::make_unique<plugin::HealthCheck>(*slot_);
    }
    ~SlotFixture() {
        std::size_t closed = 0;
        replacements_.push_back(std::move(slot_));
        for (const auto& one : replacements_) one->close(2s, [&](bool) { ++closed; });
        CHECK(until([&] { return closed == replacements_.size(); }));
    }
    SlotFixture(const SlotFixture&) = delete;
    SlotFixture& operator=(const SlotFixture&) = delete;

    plugin::OptionValues options(const std::string& mode) {
        std::vector raw{plugin::test::raw("mode", mode)};
        if (loaded_.descriptor->option("release") != nullptr)
            raw.push_back(plugin::test::raw("release", release.string()));
        auto values = plugin::check_options("health \"x\"", {}, *loaded_.descriptor, raw, {"node"});
        REQUIRE(values);
        return *values;
    }
    void begin(const std::string& old_mode, const std::string& new_mode, RebuildLimits limits = {}) {
        static constexpr bool closing = false;
        const auto create = [this](const std::string& mode) { return make(options(mode)); };
        const auto done = [this](std::string error) { outcome = std::move(error); };
        begin_rebuild(core_, {*slot_, port_.get(), replacements_, closing, std::bind_front(create, old_mode),
                              std::bind_front(create, new_mode), done, limits});
    }
    /// The outcome of a whole rebuild.
    std::string rebuild(const std::string& old_mode, const std::string& new_mode, RebuildLimits limits = {}) {
        begin(old_mode, new_mode, limits);
        REQUIRE(until([&] { return outcome.has_value(); }));
        return *outcome;
    }
    std::optional<control::Finding> judge(Duration limit = 5s) {
        std::vector<std::optional<control::Finding>> got;
        port_->judge(limit, [&](std::optional<control::Finding> found) { got.push_back(std::move(found)); });
        REQUIRE(until([&] { return !got.empty(); }));
        return got.front();
    }
    [[nodiscard]] bool until(const std::function<bool()>& holds, std::chrono::milliseconds limit = 30s) {
        const auto end = std::chrono::steady_clock::now() + limit;
        core_.restart();
        while (!holds()) {
            if (std::chrono::steady_clock::now() > end) return false;
            if (core_.run_one_for(20ms) == 0) core_.restart();
        }
        return true;
    }
    [[nodiscard]] std::size_t pending() const { return replacements_.size(); }
    [[nodiscard]] plugin::Instance& slot() { return *slot_; }

    std::optional<std::string> outcome;
    std::filesystem::path release{std::filesystem::temp_directory_path() /
                                  ("conductor-rebuild-" + std::to_string(::getpid()))};

private:
    std::unique_ptr<plugin::Instance> make(const plugin::OptionValues& values) {
        return std::make_unique<plugin::Instance>(
            plugin::InstanceSpec{"x", loaded_, values}, world_.ports(), world_.timer,
            [this](std::function<void()> work) { boost::asio::post(core_, std::move(work)); }, limits_);
    }

    boost::asio::io_context core_;
    PluginHostFixture world_;
    plugin::LoadedPlugin loaded_;
    plugin::WorkerLimits limits_;
    std::vector<std::unique_ptr<plugin::Instance>> replacements_;
    std::unique_ptr<plugin::Instance> slot_;
    std::unique_ptr<plugin::HealthCheck> port_;
};

constexpr const char* sample = "org.example.sample";
constexpr const char* single = "org.example.single";

}  // namespace

TEST_CASE("a new instance takes the place of the old one, which is stopped and destroyed", "[daemon][reload]") {
    const std::string id = GENERATE(sample, single);
    SlotFixture fixture{id, "healthy"};
    CHECK(fixture.judge()->status == control::CheckStatus::healthy);
    CHECK(fixture.rebuild("healthy", "unhealthy").empty());
    CHECK(fixture.judge()->status == control::CheckStatus::unhealthy);
    CHECK(fixture.until([&] { return fixture.pending() == 0; }));
}

TEST_CASE("if the new instance fails, the old one stays and the error is reported", "[daemon][reload]") {
    const std::string id = GENERATE(sample, single);
    SlotFixture fixture{id, "unhealthy"};
    CHECK(fixture.rebuild("unhealthy", "throw-in-create") == "cannot be created");
    const auto found = fixture.judge();
    REQUIRE(found);
    CHECK(found->status == control::CheckStatus::unhealthy);
    CHECK(fixture.until([&] { return fixture.pending() == 0; }));
}

TEST_CASE("a single-instance check that cannot be recreated gives unknown results", "[daemon][reload]") {
    SlotFixture fixture{single, "healthy"};
    const auto why = fixture.rebuild("throw-in-create", "throw-in-create");
    CHECK(why == "cannot be created; the old instance could not be restored: cannot be created");
    const auto found = fixture.judge();
    REQUIRE(found);  // unknown and not skipped, so that hold_for limits the last verdict
    CHECK(found->status == control::CheckStatus::unknown);
}

TEST_CASE("a running call completes on the old instance", "[daemon][reload]") {
    SlotFixture fixture{sample, "late"};
    std::optional<control::Finding> slow;
    plugin::HealthCheck port{fixture.slot()};
    port.judge(5s, [&](std::optional<control::Finding> found) { slow = std::move(found); });
    CHECK(fixture.rebuild("late", "unhealthy").empty());
    REQUIRE(fixture.until([&] { return slow.has_value(); }));
    CHECK(slow->status == control::CheckStatus::healthy);
    CHECK(fixture.judge()->status == control::CheckStatus::unhealthy);
}

TEST_CASE("an instance with a hanging call is not replaced", "[daemon][reload]") {
    SlotFixture fixture{sample, "hang", {.grace = 5ms}};
    CHECK(fixture.judge(200ms)->status == control::CheckStatus::unknown);
    CHECK(fixture.rebuild("hang", "healthy", {.free = 50ms}) == "its previous call is still running");
    CHECK(fixture.until([&] { return fixture.pending() == 0; }));
    std::ofstream{fixture.release} << "";
    CHECK(fixture.until([&] { return !fixture.slot().busy(); }));
    std::filesystem::remove(fixture.release);
}

TEST_CASE("an instance whose call hangs is not replaced", "[daemon][reload]") {
    SlotFixture fixture{sample, "hang", {.grace = 1ms, .stuck = 1ms}};
    CHECK(fixture.judge(200ms)->status == control::CheckStatus::unknown);
    CHECK(fixture.until([&] { return fixture.slot().hangs(); }));
    CHECK(fixture.rebuild("hang", "healthy") == "its previous call is still running");
    std::ofstream{fixture.release} << "";
    CHECK(fixture.until([&] { return !fixture.slot().busy(); }));
    std::filesystem::remove(fixture.release);
}

TEST_CASE("a held check is skipped", "[daemon][health][reload]") {
    SlotFixture fixture{sample, "unhealthy"};
    plugin::HealthCheck port{fixture.slot()};
    port.hold(true);
    bool skipped = false;
    port.judge(5s, [&](const auto& found) { skipped = !found.has_value(); });
    CHECK(skipped);
}
