#include "core/tools/conductorctl/host/local_chains.hpp"

#include <algorithm>
#include <utility>

#include "core/lib/base/text.hpp"

namespace conductor::conductorctl {

LocalChain::LocalChain(config::PackagedChain packaged)
    : place{std::move(packaged)},
      daemon{config::find_local_daemon({}, config::disk_files(), place.env_file())} {}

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

bool is_instance_name(const std::string& name) {
    constexpr std::size_t longest = 200;  // a unit's name has at most 255 characters
    const auto is_plain = [](char c) { return text::is_letter(c) || text::is_digit(c); };
    const auto is_allowed = [&](char c) { return is_plain(c) || c == '-' || c == '_' || c == '.'; };
    return !name.empty() && name.size() <= longest && is_plain(name.front()) &&
           std::ranges::all_of(name, is_allowed) && name != "security" && !name.ends_with(".d") &&
           !name.starts_with("conductord.");
}

std::vector<LocalChain> local_chains() {
    const auto files = config::disk_files();
    auto names = files.list(config::packaged_configuration);
    if (names.empty()) return {};
    std::erase_if(names, [](const std::string& name) { return !is_instance_name(name); });
    std::ranges::sort(names);
    names.insert(names.begin(), "");
    std::vector<LocalChain> chains;
    for (const auto& name : names) {
        const config::PackagedChain place{name};
        std::error_code ignored;
        if (!std::filesystem::is_directory(place.configuration(), ignored) || !files.exists(place.env_file()))
            continue;
        if (LocalChain chain{place}; chain.is_configured()) chains.push_back(std::move(chain));
    }
    return chains;
}

std::vector<LocalChain> neighbours_of(const config::PackagedChain& chain) {
    auto all = local_chains();
    std::erase_if(all, [&](const LocalChain& other) { return other.place.instance == chain.instance; });
    return all;
}

}  // namespace conductor::conductorctl
