// Checks a chain's configuration in a copy of its unit (docs/design/conductorctl.md#the-check-of-a-service).
// It needs root and systemd, and blocks for at most half a minute.
#pragma once

#include <filesystem>
#include <optional>

#include "core/tools/conductorctl/host/service.hpp"

namespace conductor::conductorctl {

/// Copies that the service sees in place of its own folder and of the profiles.
struct StagedFiles {
    std::filesystem::path configuration;
    std::filesystem::path profiles;
};

[[nodiscard]] ProgramResult check_as_service(const config::PackagedChain& chain,
                                             const std::optional<StagedFiles>& staged = std::nullopt);

}  // namespace conductor::conductorctl
