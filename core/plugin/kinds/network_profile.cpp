#include "core/plugin/kinds/network_profile.hpp"

#include <algorithm>

#include "core/lib/base/text.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

using ProfileTable = conductor_network_profile;

CallError too_long() {
    return {CallOutcome::finished, CONDUCTOR_TRUNCATED, "the result is above 256 KiB"};
}

}  // namespace

void NetworkProfile::list(Instance::Limit limit, Done<std::vector<std::string>> done) {
    instance_.call<ProfileTable>(
        "list", limit, std::make_shared<BoundedText>(profile_bound),
        [](const ProfileTable& table, void* self, const conductor_call& call, BoundedText& out) {
            return table.list(self, &call, out.sink());
        },
        [](const BoundedText& out, conductor_status) -> Result<std::vector<std::string>, CallError> {
            if (out.cut()) return too_long();
            std::vector<std::string> names;
            for (const auto line : text::split(out.text(), '\n'))
                if (!line.empty()) names.push_back(sanitize_text(line));
            return names;
        },
        std::move(done));
}

void NetworkProfile::resolve(std::string name, Instance::Limit limit, Done<std::optional<std::string>> done) {
    using Resolved = Result<std::optional<std::string>, CallError>;
    instance_.call<ProfileTable>(
        "resolve", limit, std::make_shared<BoundedText>(profile_bound),
        [name = std::move(name)](const ProfileTable& table, void* self, const conductor_call& call,
                                 BoundedText& out) {
            return table.resolve(self, &call, as_slice(name), out.sink());
        },
        [](BoundedText& out, conductor_status) -> Resolved {
            if (out.cut()) return too_long();
            return std::optional{out.take()};
        },
        [done = std::move(done)](Resolved profile) {
            if (!profile && profile.error().status == CONDUCTOR_NOT_FOUND)
                return done(std::optional<std::string>{});
            done(std::move(profile));
        });
}

}  // namespace conductor::plugin
