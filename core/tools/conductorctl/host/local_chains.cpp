#include "core/tools/conductorctl/host/local_chains.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/text.hpp"

namespace conductor::conductorctl {

namespace {

std::vector<LocalChain> chains_where(bool (*counts)(const LocalChain&)) {
    auto names = config::disk_files().list(config::packaged_configuration);
    if (names.empty()) return {};
    std::erase_if(names, [](const std::string& name) {
        std::error_code ignored;
        return !config::is_instance_name(name) ||
               !std::filesystem::is_directory(config::PackagedChain{name}.configuration(), ignored);
    });
    std::map<std::string, std::optional<UnitState>> units{{"", std::nullopt}};
    for (const auto& name : names) units.emplace(name, std::nullopt);
    for (const auto& [name, state] : unit_states(names)) units[name] = state;
    std::vector<LocalChain> chains;
    for (const auto& [name, state] : units)
        if (LocalChain chain{{name}, state}; counts(chain)) chains.push_back(std::move(chain));
    return chains;
}

bool has_settings(const LocalChain& chain) {
    return config::disk_files().exists(chain.place.env_file()) && chain.is_configured();
}

bool is_in_use(const LocalChain& chain) {
    return chain.unit ? chain.unit->runs || chain.unit->enabled : has_settings(chain);
}

bool is_known(const LocalChain& chain) {
    const auto exists = config::disk_files().exists;
    const auto& place = chain.place;
    const bool was_set_up = exists(place.storage()) || exists(user_drop_in(place).parent_path());
    return is_in_use(chain) || (was_set_up && has_settings(chain));
}

}  // namespace

LocalChain::LocalChain(config::PackagedChain packaged, std::optional<UnitState> state,
                       const config::Files& files)
    : place{std::move(packaged)},
      unit{std::move(state)},
      daemon{config::find_local_daemon({}, files, place.env_file(), variables_of(unit.value_or(UnitState{})))} {
}

// A chain whose files have a mistake must not vanish from the list.
bool LocalChain::is_configured() const {
    return !daemon.settings.raft.server_id.empty() || !daemon.problems.empty();
}

std::string LocalChain::name() const {
    if (!place.instance.empty()) return place.instance;
    const auto& network = daemon.settings.values.text("network");
    const bool taken = config::disk_files().exists(config::PackagedChain{network}.env_file());
    return network.empty() || taken ? place.unit() : network;
}

std::filesystem::path LocalChain::storage() const {
    const auto& configured = daemon.settings.raft.storage_dir;
    const std::filesystem::path path = configured.empty() ? place.storage() : configured;
    std::error_code unreadable;
    const auto real = std::filesystem::weakly_canonical(path, unreadable);
    return ((unreadable ? path : real) / "").parent_path();
}

std::string LocalChain::network() const {
    return text::lower(daemon.settings.values.text("network"));
}

std::vector<LocalChain> local_chains() {
    return chains_where(is_in_use);
}

std::vector<LocalChain> known_chains() {
    return chains_where(is_known);
}

std::vector<LocalChain> neighbours_of(const config::PackagedChain& chain) {
    auto all = known_chains();
    std::erase_if(all, [&](const LocalChain& other) { return other.place.instance == chain.instance; });
    return all;
}

bool neighbour_may_use_profile(const config::PackagedChain& chain, const std::string& network) {
    return std::ranges::any_of(neighbours_of(chain), [&](const LocalChain& other) {
        return other.network() == network || !other.daemon.problems.empty();
    });
}

}  // namespace conductor::conductorctl
