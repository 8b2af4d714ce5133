// A profile plugin that returns the text of its option, and fails where the variable WAYWARD says:
// `hang:list`, `crash:load`, `exit:create` or `throw:resolve`.
#include <unistd.h>

#include <conductor/cpp/network_profile.hpp>
#include <cstdio>
#include <cstdlib>

namespace {

void reach(const std::string& step) {
    const char* variable = std::getenv("WAYWARD");
    const std::string fault = variable == nullptr ? "" : variable;
    while (fault == "hang:" + step) ::pause();
    if (fault == "crash:" + step) std::abort();
    if (fault == "exit:" + step) std::exit(0);
    if (fault == "throw:" + step) throw conductor::Failure(CONDUCTOR_INTERNAL, "the registry is on fire");
}

[[gnu::constructor]] void on_load() {
    reach("load");
}

}  // namespace

class Wayward final : public conductor::NetworkProfile {
public:
    static constexpr conductor::About about{"org.example.wayward", "Wayward", "1.0.0", "Fails on request"};
    static constexpr std::array options{conductor::option_string("lists", "lab", "the names, one on each line"),
                                        conductor::option_string("knows", "lab", "the name that resolves"),
                                        conductor::option_string("text", "[policy]", "its profile")};

    explicit Wayward(conductor::Host host) : host_{host} { reach("create"); }

    std::vector<std::string> list(const conductor_call&) override {
        reach("list");
        std::puts("chatter of the plugin");
        std::fflush(stdout);
        return {host_.string("lists")};
    }

    std::optional<std::string> resolve(const conductor_call&, std::string_view name) override {
        reach("resolve");
        if (name != host_.string("knows")) return std::nullopt;
        return host_.string("text");
    }

private:
    conductor::Host host_;
};

CONDUCTOR_EXPORT_NETWORK_PROFILE(Wayward)
