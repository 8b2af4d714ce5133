// The folder of `secure init`, which only its owner can read. A file in it is complete or absent, whenever the
// process dies. A key, token or certificate is never replaced. Every failure throws a CommandError.
#pragma once

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "core/tools/conductorctl/secure/issuer.hpp"

namespace conductor::conductorctl::secure {

[[nodiscard]] Pem read_whole_file(const std::filesystem::path& path);

class PrivateFolder {
public:
    /// Creates the folder if it is absent, and locks it against a second run.
    explicit PrivateFolder(std::filesystem::path root);
    ~PrivateFolder();
    PrivateFolder(const PrivateFolder&) = delete;
    PrivateFolder& operator=(const PrivateFolder&) = delete;

    [[nodiscard]] std::filesystem::path path(const std::string& name) const { return root_ / name; }
    [[nodiscard]] bool has(const std::string& name) const;
    /// Reads the file. If it is absent, writes the result of `make` first.
    Pem provide(const std::string& name, const std::function<std::string()>& make);
    /// Writes a record of the tool's own, also over an older one.
    void replace(const std::string& name, const std::string& content) const;
    /// The paths that provide() has written.
    [[nodiscard]] const std::vector<std::string>& written() const { return written_; }

private:
    std::filesystem::path root_;
    int lock_{-1};
    std::vector<std::string> written_;
};

}  // namespace conductor::conductorctl::secure
