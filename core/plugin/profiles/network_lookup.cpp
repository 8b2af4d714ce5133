#include "core/plugin/profiles/network_lookup.hpp"

#include <conductor/plugin.h>

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "core/config/derived_limits.hpp"
#include "core/config/rollup_config.hpp"
#include "core/config/rollup_keys.hpp"
#include "core/lib/base/near_name.hpp"
#include "core/lib/base/text.hpp"
#include "core/plugin/kinds/network_profile.hpp"
#include "core/plugin/loading/registry.hpp"

namespace conductor::plugin {

using namespace std::chrono_literals;

namespace {

constexpr const char* files_id = "io.conductord.profile-files";
constexpr const char* operators_files = "/etc/conductord/networks.d";
constexpr const char* shipped_files = "/usr/share/conductord/networks.d";
constexpr const char* superchain_id = "io.conductord.superchain";
constexpr auto open_limit = 5s;
constexpr auto close_limit = 500ms;

/// Blocking calls to a provider. The calling thread acts as the core thread while it waits.
class Provider {
public:
    Provider(const LoadedPlugin& loaded, OptionValues options, Instance::Limit call_limit = profile_call_limit)
        : call_limit_{call_limit},
          instance_{{"network", loaded, std::move(options)},
                    Ports{},  // logging, metrics and endpoints do not exist yet
                    std::make_shared<TimerThread>(),
                    [this](std::function<void()> work) { boost::asio::post(core_, std::move(work)); }},
          profiles_{instance_} {}
    ~Provider() {
        wait<bool>([this](auto done) { instance_.close(close_limit, done); });
    }
    Provider(const Provider&) = delete;
    Provider& operator=(const Provider&) = delete;

    Result<void, CallError> open() {
        return wait<Result<void, CallError>>(
            [this](auto done) { instance_.open(open_limit, std::move(done)); });
    }
    Result<std::optional<std::string>, CallError> resolve(const std::string& name) {
        return wait<Result<std::optional<std::string>, CallError>>(
            [&](auto done) { profiles_.resolve(name, call_limit_, std::move(done)); });
    }
    Result<std::vector<std::string>, CallError> names() {
        return wait<Result<std::vector<std::string>, CallError>>(
            [this](auto done) { profiles_.list(call_limit_, std::move(done)); });
    }

private:
    // The wait is bounded, because each call of an instance completes within its time limit.
    template <class Answer, class Call>
    Answer wait(Call call) {
        std::optional<Answer> answer;
        call([&answer](Answer got) { answer = std::move(got); });
        const auto work = boost::asio::make_work_guard(core_);
        core_.restart();
        while (!answer) core_.run_one();
        return std::move(*answer);
    }

    Instance::Limit call_limit_;
    boost::asio::io_context core_;
    Instance instance_;
    NetworkProfile profiles_;
};

ErrorText provider_error(const std::string& id, const std::string& why) {
    return ErrorText{"the provider " + id + " failed: " + why};
}

Result<std::unique_ptr<Provider>, ErrorText> open_provider(const NetworkProvider& wanted) {
    const Registry registry{RegistrySettings{.executable = own_executable()}};
    const auto loaded = registry.find_and_load({wanted.id, CONDUCTOR_NETWORK_PROFILE, "network", {}, {}});
    if (!loaded) return provider_error(wanted.id, loaded.error().text);
    auto options = check_options("network", {}, *loaded->descriptor, wanted.options, {});
    if (!options) return provider_error(wanted.id, options.error().front());
    auto provider = std::make_unique<Provider>(*loaded, std::move(*options));
    if (const auto opened = provider->open(); !opened) return provider_error(wanted.id, opened.error().text);
    return provider;
}

// A host that has profile plugins of its own needs no bundled one.
bool is_spared(const NetworkProvider& source, const std::vector<NetworkProvider>& providers) {
    return providers.front().answers &&
           !Registry{RegistrySettings{.executable = own_executable()}}.has(source.id);
}

std::vector<config::TomlEntry> files_in(std::string directory) {
    return {{"directory", {}, {{}, std::move(directory)}}, {"shipped", {}, {{}, std::string{}}}};
}

/// The name of the profile in error messages: its file, if it has one.
std::string file_of(const ProfileText& text, const std::string& name) {
    return text.provider == files_id && !text.configured ? "networks.d/" + name + ".toml"
                                                         : "profile of " + name;
}

std::string path_in(const NetworkProvider& source, const std::string& name) {
    if (source.id != files_id) return {};
    const auto option = std::ranges::find(source.options, "directory", &config::TomlEntry::key);
    const auto* directory = option == source.options.end() ? nullptr : option->node.as<std::string>();
    return text::concat(directory != nullptr ? *directory : operators_files, "/", text::lower(name), ".toml");
}

std::string source_of(const ProfileText& text) {
    return text.file.empty() ? text.provider : text.file;
}

}  // namespace

// One instance per directory, so that an operator's file overrides a packaged one key by key, in the same way
// as it overrides a built-in profile.
std::vector<NetworkProvider> network_providers() {
    return {{files_id, files_in(operators_files)}, {files_id, files_in(shipped_files)}, {superchain_id, {}}};
}

Result<ProfileContent, ErrorText> merge_profiles(const std::vector<ProfileText>& texts,
                                                 const std::string& name) {
    ProfileContent merged;
    std::map<std::string, std::string> source_of_fact;
    for (auto text = texts.rbegin(); text != texts.rend(); ++text) {
        const auto read = read_profile_text(text->text, file_of(*text, name));
        if (!read) return read.error();
        merged.facts.insert(read->facts.begin(), read->facts.end());
        for (const auto& [fact, value] : read->facts) {
            auto& shipped = merged.facts.at(fact);
            auto& source = source_of_fact.try_emplace(fact, source_of(*text)).first->second;
            if (shipped == value) continue;
            const auto difference = text::concat("profile of ", name, ": ", source_of(*text), " says that ",
                                                 fact, " is ", value, ", ", source, " that it is ", shipped);
            if (fact.starts_with(config::fork_prefix)) {
                // Forks are moved, and a new package would then keep all members from starting.
                if (config::effective_fork_time(shipped, merged.facts) !=
                    config::effective_fork_time(value, merged.facts))
                    merged.warnings.push_back(difference + "; the first one is compared with the node");
                shipped = value;
                source = source_of(*text);
            } else if (fact == "block_time_s" && shipped.starts_with("0.") != value.starts_with("0.")) {
                // The rollup.json of a chain with faster blocks still has whole seconds, so the fraction
                // counts.
                shipped = std::min(shipped, value);
            } else {
                return ErrorText{
                    difference + "; facts cannot be overridden" +
                    (text->file.empty() ? "" : ", so correct that file or give its network another name")};
            }
        }
        for (const auto& [option, value] : read->policy) {
            merged.policy[option] = value;
            if (text->configured) merged.plugin_of[option] = text->provider;
        }
    }
    config::derive_limits(merged);
    return merged;
}

Result<std::vector<ProfileText>, ErrorText> profile_texts(const std::string& name,
                                                          const std::vector<NetworkProvider>& providers) {
    std::vector<ProfileText> texts;
    for (const auto& source : providers) {
        if (const auto& answers = source.answers) {
            if (answers->network != name && std::ranges::count(answers->names, name) != 0)
                return ErrorText{"its profile comes from the plugin \"" + source.id +
                                 "\", which is asked only at the start: restart conductord"};
            if (answers->network == name && answers->profile)
                texts.push_back({source.id, *answers->profile, true, path_in(source, name)});
            continue;
        }
        const auto provider = open_provider(source);
        if (!provider && is_spared(source, providers)) continue;
        if (!provider) return provider.error();
        const auto text = (*provider)->resolve(name);
        if (!text) return provider_error(source.id, text.error().text);
        if (*text) texts.push_back({source.id, **text, false, path_in(source, name)});
    }
    return texts;
}

Result<NetworkNames, ErrorText> network_names(const std::vector<NetworkProvider>& providers) {
    NetworkNames known;
    for (const auto& source : providers) {
        if (source.answers) {
            for (const auto& name : source.answers->names) known.try_emplace(name, source.id);
            continue;
        }
        const auto provider = open_provider(source);
        if (!provider && is_spared(source, providers)) continue;
        if (!provider) return provider.error();
        const auto names = (*provider)->names();
        if (!names) return provider_error(source.id, names.error().text);
        for (const auto& name : *names) known.try_emplace(name, source.id);
    }
    return known;
}

Result<ProfileContent, ErrorText> read_network(const std::string& name,
                                               const std::vector<NetworkProvider>& wanted) {
    const auto texts = profile_texts(name, wanted);
    if (!texts) return texts.error();
    if (!texts->empty()) return merge_profiles(*texts, name);

    std::vector<std::string> names;
    if (const auto known = network_names(wanted))
        for (const auto& [network, provider] : *known) names.push_back(network);
    auto meant = near_name(name, names);
    if (std::ranges::count(names, name + "-mainnet") > 0) meant = name + "-mainnet";
    const auto near = meant ? "did you mean \"" + *meant + "\"? " : std::string{};
    return ErrorText{near +
                     "`conductorctl profile list` shows the known networks; "
                     "a network is added as /etc/conductord/networks.d/NAME.toml, which `conductorctl profile "
                     "create NAME rollup.json` writes; without a name the limits "
                     "of the health checks are set by their flags"};
}

Result<ProviderAnswers, ErrorText> ask_provider(const LoadedPlugin& loaded, OptionValues options,
                                                const std::string& network, std::chrono::nanoseconds limit,
                                                const std::function<void(const char*)>& begins) {
    const auto failed = [](const char* call, const CallError& error) {
        return ErrorText{text::concat("failed in ", call, ": ", error.text)};
    };
    Provider provider{loaded, std::move(options), limit};
    begins("create");
    if (const auto opened = provider.open(); !opened) return failed("create", opened.error());
    begins("list");
    auto names = provider.names();
    if (!names) return failed("list", names.error());
    ProviderAnswers answers{network, {}, std::move(*names)};
    if (!network.empty()) {
        begins("resolve");
        auto profile = provider.resolve(network);
        if (!profile) return failed("resolve", profile.error());
        answers.profile = std::move(*profile);
    }
    begins("stop");
    return answers;
}

}  // namespace conductor::plugin
