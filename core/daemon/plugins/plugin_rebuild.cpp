#include "core/daemon/plugins/plugin_rebuild.hpp"

#include <utility>

#include "core/runtime/logging.hpp"

namespace conductor::daemon {

void Rebuild::begin(boost::asio::io_context& core, Place place, plugin::OptionValues was,
                    plugin::OptionValues is, Done done, RebuildLimits limits) {
    std::make_shared<Rebuild>(core, std::move(place), std::move(was), std::move(is), std::move(done), limits)
        ->run();
}

Rebuild::Rebuild(boost::asio::io_context& core, Place place, plugin::OptionValues was, plugin::OptionValues is,
                 Done done, RebuildLimits limits)
    : place_{std::move(place)},
      was_{std::move(was)},
      is_{std::move(is)},
      done_{std::move(done)},
      limits_{limits},
      time_limit_{core} {}

void Rebuild::run() {
    if (place_.slot.out_of_service()) return end("it is out of service until a restart");
    if (place_.slot.descriptor().single) return when_free(&Rebuild::old_goes_first);
    open(is_, &Rebuild::opened_beside);
}

void Rebuild::open(const plugin::OptionValues& options, Opened then) {
    replacement_ = &place_.make(options);
    replacement_->open(limits_.open,
                       [self = shared_from_this(), then](const Result<void, plugin::CallError>& opened) {
                           if (!self->place_.over())
                               (*self.*then)(opened ? std::string{} : opened.error().text);
                       });
}

// ---- the new instance starts next to the old one -----------------------------------------------------------

void Rebuild::opened_beside(std::string failure) {
    if (failure.empty()) return when_free(&Rebuild::exchange);
    close_replacement();
    end(std::move(failure));
}

// Runs between two calls, so that no call is lost or sent to both instances.
void Rebuild::exchange() {
    place_.slot.swap(*replacement_);
    close_replacement();
    end({});
}

// ---- CONDUCTOR_SINGLE: the old instance stops first --------------------------------------------------------

// Checks that are due in the gap are skipped, so that a reload does not change the health status.
void Rebuild::old_goes_first() {
    if (place_.port != nullptr) place_.port->hold(true);
    place_.slot.close(limits_.stop, [self = shared_from_this()](bool ended) {
        if (!self->place_.over()) self->old_gone(ended);
    });
}

void Rebuild::old_gone(bool ended) {
    if (!ended) return end("the old instance did not stop and is no longer called");
    open(is_, &Rebuild::opened_alone);
}

void Rebuild::opened_alone(std::string failure) {
    if (failure.empty()) {
        swap_in();
        return end({});
    }
    failure_ = std::move(failure);
    close_replacement();
    open(was_, &Rebuild::opened_again);
}

void Rebuild::opened_again(std::string failure) {
    if (!failure.empty()) {
        close_replacement();
        return end(failure_ + "; the old instance could not be restored: " + failure);
    }
    swap_in();
    end(std::move(failure_));
}

// The old instance is already closed.
void Rebuild::swap_in() {
    place_.slot.swap(*replacement_);
    place_.dismiss(*std::exchange(replacement_, nullptr));
}

// ---- shared ------------------------------------------------------------------------------------------------

void Rebuild::when_free(Then then) {
    waits_ = true;
    time_limit_.expires_after(limits_.free);
    time_limit_.async_wait([self = shared_from_this()](const auto& error) {
        if (error || !std::exchange(self->waits_, false) || self->place_.over()) return;
        if (self->replacement_ != nullptr) self->close_replacement();
        self->end("its previous call is still running");
    });
    poll_free(then);
}

void Rebuild::poll_free(Then then) {
    place_.slot.when_free([self = shared_from_this(), then] {
        if (!self->waits_ || self->place_.over()) return;
        if (self->place_.slot.busy()) return self->poll_free(then);
        self->waits_ = false;
        self->time_limit_.cancel();
        (*self.*then)();
    });
}

void Rebuild::close_replacement() {
    auto& replacement = *std::exchange(replacement_, nullptr);
    replacement.close(limits_.stop, [self = shared_from_this(), &replacement](bool ended) {
        if (self->place_.over()) return;
        if (ended) return self->place_.dismiss(replacement);
        logging::warn(
            "plugin did not stop and is abandoned",
            {{"plugin", replacement.name()}, {"id", replacement.descriptor().id}, {"event", "plugin_left"}});
    });
}

void Rebuild::end(std::string why) {
    if (place_.port != nullptr) place_.port->hold(false);
    done_(std::move(why));
}

}  // namespace conductor::daemon
