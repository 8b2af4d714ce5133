#include "core/daemon/plugins/plugin_rebuild.hpp"

#include <boost/asio/steady_timer.hpp>
#include <utility>

#include "core/lib/runtime/logging.hpp"

namespace conductor::daemon {
namespace {

class RebuildSteps : Rebuild, public std::enable_shared_from_this<RebuildSteps> {
    using Opened = Result<void, plugin::CallError>;

    /// Wraps a callback, so that it keeps this object alive and is skipped during shutdown.
    template <class Callback>
    auto step(const Callback& callback) {
        // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the closure owns its copy of `callback`
        return [self = shared_from_this(), callback](const auto&... arguments) {
            if (!self->closing) callback(arguments...);
        };
    }

public:
    RebuildSteps(boost::asio::io_context& core, Rebuild rebuild) : Rebuild{std::move(rebuild)}, timer_{core} {}

    void run() {
        if (slot.hangs()) return end("its previous call is still running");
        if (slot.descriptor().single) return between_calls([this] { stop_old_first(); });
        open(make_new, [this](const Opened& opened) {
            if (!opened) return end(opened.error().text);
            // Swap between two calls, so that no call is lost or sent to both instances.
            between_calls([this] {
                slot.swap(*replacement_);
                end({});
            });
        });
    }

private:
    // Checks that are due in the gap are skipped, so that a reload does not change the health status.
    void stop_old_first() {
        if (check != nullptr) check->hold(true);
        slot.close(limits.stop, step([this](bool stopped) { start_new(stopped); }));
    }

    void start_new(bool old_stopped) {
        if (!old_stopped) return end("the old instance did not stop and is no longer called");
        open(make_new, [this](const Opened& opened) {
            if (!opened) return restore_old(opened.error().text);
            replace_closed();
            end({});
        });
    }

    void restore_old(const std::string& error) {
        close_replacement();
        open(make_old, [this, error](const Opened& opened) {
            if (!opened) return end(error + "; the old instance could not be restored: " + opened.error().text);
            replace_closed();
            end(error);
        });
    }

    void replace_closed() {
        slot.swap(*replacement_);
        end_replacement(replacements, *std::exchange(replacement_, nullptr), true);
    }

    void open(const Make& make, const std::function<void(const Opened&)>& next) {
        replacement_ = replacements.emplace_back(make()).get();
        replacement_->open(limits.open, step(next));
    }

    void between_calls(std::function<void()> next) {
        waiting_ = std::move(next);
        timer_.expires_after(limits.free);
        timer_.async_wait([self = shared_from_this()](const auto& error) {
            if (error || !self->waiting_ || self->closing) return;
            // A call to another process ends when it is cancelled, so a version that hangs can be replaced.
            if (self->slot.remote() != nullptr) return self->slot.cancel();
            self->waiting_ = nullptr;
            self->end("its previous call is still running");
        });
        wait_until_free();
    }

    void wait_until_free() {
        slot.when_free(step([this] {
            if (!waiting_) return;
            if (slot.busy()) return wait_until_free();
            timer_.cancel();
            std::exchange(waiting_, nullptr)();
        }));
    }

    void close_replacement() {
        auto* instance = std::exchange(replacement_, nullptr);
        instance->close(limits.stop, step([this, instance](bool stopped) {
                            end_replacement(replacements, *instance, stopped);
                        }));
    }

    void end(std::string error) {
        if (replacement_ != nullptr) close_replacement();
        if (check != nullptr) check->hold(false);
        done(std::move(error));
    }

    boost::asio::steady_timer timer_;
    std::function<void()> waiting_;           ///< the step that waits for the running call to return
    plugin::Instance* replacement_{nullptr};  ///< holds the old plugin after a swap
};

}  // namespace

void begin_rebuild(boost::asio::io_context& core, Rebuild rebuild) {
    std::make_shared<RebuildSteps>(core, std::move(rebuild))->run();
}

void end_replacement(std::vector<std::unique_ptr<plugin::Instance>>& replacements,
                     const plugin::Instance& instance, bool stopped) {
    if (stopped)
        std::erase_if(replacements, [&instance](const auto& owned) { return owned.get() == &instance; });
    else
        logging::warn(
            "plugin did not stop and is abandoned",
            {{"plugin", instance.name()}, {"id", instance.descriptor().id}, {"event", "plugin_left"}});
}

}  // namespace conductor::daemon
