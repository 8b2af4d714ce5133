// The times of a node's hard forks, and the rules that follow from them for a block. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace conductor::simnode {

class ForkTimes {
public:
    struct Fork {
        std::string name;
        std::optional<std::uint64_t> unix_s;  ///< empty: not scheduled
        bool usually_active{false};           ///< every node has it from genesis, unless a test says otherwise
    };

    ForkTimes() {
        for (const auto* name :
             {"regolith", "canyon", "delta", "ecotone", "fjord", "granite", "holocene", "isthmus", "jovian"})
            forks_.push_back({name, 0, true});
    }

    [[nodiscard]] static bool is_name(const std::string& text) {
        return !text.empty() && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") == std::string::npos;
    }

    void set(const std::string& name, std::optional<std::uint64_t> unix_s) {
        const auto found = std::ranges::find(forks_, name, &Fork::name);
        if (found == forks_.end())
            forks_.push_back({name, unix_s});
        else
            found->unix_s = unix_s;
    }

    [[nodiscard]] const std::vector<Fork>& all() const noexcept { return forks_; }

    /// Equal on two nodes if the same forks are active at that time. Empty for the usual ones.
    [[nodiscard]] std::string rules_at(std::uint64_t unix_s) const {
        std::vector<std::string> unusual;
        for (const auto& fork : forks_)
            if ((fork.unix_s && *fork.unix_s <= unix_s) != fork.usually_active) unusual.push_back(fork.name);
        std::ranges::sort(unusual);
        std::string rules;
        for (const auto& name : unusual) rules += name + " ";
        return rules;
    }

private:
    std::vector<Fork> forks_;
};

}  // namespace conductor::simnode
