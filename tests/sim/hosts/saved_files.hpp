// A member's saved state on a simulated disk. Each save takes its own time, so a crash can come between two.
#pragma once

#include <deque>
#include <map>

#include "core/conductor/member/ports.hpp"
#include "process.hpp"

namespace conductor::sim::hosts {

class SavedFiles final : public member::SavedState {
public:
    explicit SavedFiles(Process& process) : process_{process} {}

    [[nodiscard]] std::optional<std::string> read(const std::string& name) override {
        const auto& files = process_.host.data.files;
        const auto found = files.find(name);
        return found == files.end() ? std::nullopt : std::optional{found->second};
    }
    void store(const std::string& name, std::optional<std::string> text) override {
        pending_[name] = std::move(text);
        if (!std::exchange(writing_, true)) process_.later({}, [this] { write_next(); });
    }
    [[nodiscard]] bool idle() const override { return !writing_; }

private:
    void write_next() {
        using namespace std::chrono_literals;
        if (batch_.empty())
            for (auto& save : std::exchange(pending_, {}))
                save.second ? batch_.push_front(std::move(save)) : batch_.push_back(std::move(save));
        writing_ = !batch_.empty();
        if (!writing_) return;
        process_.later(process_.world.random.between(1ms, 30ms), [this] {
            auto& host = process_.host;
            const auto [name, text] = std::move(batch_.front());
            batch_.pop_front();
            if (!host.saves_fail) host.data.files.erase(name);
            if (!host.saves_fail && text) host.data.files.emplace(name, *text);
            write_next();
        });
    }

    Process& process_;
    std::map<std::string, std::optional<std::string>> pending_;
    std::deque<std::pair<std::string, std::optional<std::string>>> batch_;  // removals last
    bool writing_{false};
};

}  // namespace conductor::sim::hosts
