// Reads the cluster file, which has the format of op-conductor-ops' config.toml
// (docs/conductorctl.md#cluster-file). A mistake throws a CommandError with file, line and column.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/lib/http/endpoint.hpp"
#include "core/tools/conductorctl/context.hpp"

namespace conductor::conductorctl {

struct FileMember {
    std::string id{};
    std::string raft_address{};  ///< empty: the address that the member advertises
    bool voter{true};
    http::Endpoint conductor{};
    std::optional<http::Endpoint> node{};
    std::optional<http::Endpoint> builder{};
    std::optional<http::Endpoint> rollup_boost{};      ///< its debug API
    std::optional<CommandError> raft_address_error{};  ///< to be thrown where the address is needed
};

/// The paths of what the tool shows to a conductor. Each may be absent.
struct CredentialFiles {
    std::optional<std::string> token{};
    std::optional<std::string> certificate{};
    std::optional<std::string> key{};

    [[nodiscard]] bool any() const { return token || certificate; }
};

struct ClusterFile {
    std::string path{};                 ///< empty: no file is in use
    std::string certificates{};         ///< PEM file of the trusted authorities; empty: the system's
    std::vector<FileMember> members{};  ///< of the chosen network
    std::vector<std::string> networks{};
    std::string network{};          ///< the chosen one; empty if the file names none
    CredentialFiles credentials{};  ///< that network's own
    bool own_authority{false};      ///< `certificates` is that network's own

    [[nodiscard]] const FileMember* find(const std::string& id) const;
};

struct FileNetwork {
    std::string name{};
    std::vector<std::string> ids{};
};

/// The file that the command line names, if any, with `--network` and `--cert` applied.
[[nodiscard]] ClusterFile read_cluster_file(const Context& context);
[[nodiscard]] std::vector<FileNetwork> read_networks(const Context& context);

/// The URLs of `--rpc`. A comma in a password, path or query does not split a URL.
[[nodiscard]] std::vector<std::string> urls_in_list(std::string_view list);
/// A URL, or `host:port` for plain HTTP. `source` names the option or the place in a file for the error.
[[nodiscard]] http::Endpoint endpoint_of(const std::string& url, const std::string& certificates,
                                         const std::string& source);
/// Throws unless `address` is `host:port`.
void check_raft_address(const std::string& address, const std::string& source);

}  // namespace conductor::conductorctl
