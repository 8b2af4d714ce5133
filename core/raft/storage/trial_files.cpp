#include "core/raft/storage/trial_files.hpp"

#include <algorithm>
#include <cerrno>
#include <set>

namespace conductor::storage {

struct TrialFiles::Node {
    struct Patch {
        std::uint64_t offset;
        std::vector<std::uint8_t> bytes;
    };

    bool is_directory{false};
    std::string source;             ///< the real file; empty for a new one
    std::uint64_t source_bytes{0};  ///< so many of its bytes still count
    std::uint64_t bytes{0};
    std::vector<Patch> patches;  ///< oldest first
};

class TrialFiles::Handle final : public File {
public:
    Handle(std::shared_ptr<Node> node, std::unique_ptr<File> source, std::string path)
        : node_{std::move(node)}, source_{std::move(source)}, path_{std::move(path)} {}

    FileResult<std::size_t> read(std::uint64_t offset, ByteSpace into) override {
        const auto below = [&](std::uint64_t end) {
            return into.first(std::min<std::uint64_t>(into.size(), end - std::min(end, offset)));
        };
        into = below(node_->bytes);
        std::ranges::fill(into, std::uint8_t{0});
        if (source_)
            if (const auto got = read_all(*source_, offset, below(node_->source_bytes)); !got)
                return got.error();
        for (const auto& patch : node_->patches) {
            const auto from = std::max(offset, patch.offset);
            const auto to = std::min(offset + into.size(), patch.offset + patch.bytes.size());
            if (from < to) std::copy_n(&patch.bytes[from - patch.offset], to - from, &into[from - offset]);
        }
        return into.size();
    }

    FileResult<std::size_t> write(std::uint64_t offset, std::span<const ByteSpan> pieces) override {
        auto& bytes = node_->patches.emplace_back(Node::Patch{offset, {}}).bytes;
        for (const auto piece : pieces) bytes.insert(bytes.end(), piece.begin(), piece.end());
        node_->bytes = std::max(node_->bytes, offset + bytes.size());
        return bytes.size();
    }

    FileResult<void> allocate(std::uint64_t offset, std::uint64_t bytes) override {
        node_->bytes = std::max(node_->bytes, offset + bytes);
        return {};
    }

    FileResult<void> truncate(std::uint64_t bytes) override {
        node_->bytes = bytes;
        node_->source_bytes = std::min(node_->source_bytes, bytes);
        for (auto& patch : node_->patches)
            patch.bytes.resize(
                std::min<std::uint64_t>(patch.bytes.size(), bytes - std::min(bytes, patch.offset)));
        return {};
    }

    FileResult<void> sync() override { return {}; }
    FileResult<std::uint64_t> size() override { return node_->bytes; }
    FileResult<void> lock() override { return source_ ? source_->lock() : FileResult<void>{}; }
    FileResult<void> bsd_lock() override { return source_ ? source_->bsd_lock() : FileResult<void>{}; }
    [[nodiscard]] const std::string& path() const override { return path_; }

private:
    std::shared_ptr<Node> node_;
    std::unique_ptr<File> source_;
    std::string path_;
};

FileResult<std::shared_ptr<TrialFiles::Node>> TrialFiles::find(const std::string& path) {
    if (const auto known = changed_.find(path); known != changed_.end()) {
        if (known->second && !known->second->is_directory) return known->second;
        return FileError{known->second ? EISDIR : ENOENT, "open", path};
    }
    if (real_.list(path)) return FileError{EISDIR, "open", path};
    const auto file = real_.open(path, OpenMode::read);
    if (!file) return file.error();
    const auto bytes = (*file)->size();
    if (!bytes) return bytes.error();
    return changed_[path] = std::make_shared<Node>(Node{false, path, *bytes, *bytes, {}});
}

FileResult<std::unique_ptr<File>> TrialFiles::open(const std::string& path, OpenMode mode) {
    const bool creates = mode == OpenMode::create || mode == OpenMode::create_new;
    auto node = find(path);
    if (!node && !(creates && node.error().code == ENOENT)) return node.error();
    if (!node || mode == OpenMode::create_new) node = changed_[path] = std::make_shared<Node>();
    std::unique_ptr<File> source;
    if (!(*node)->source.empty()) {
        // An exclusive lock needs a descriptor that may write.
        const bool writes = creates || mode == OpenMode::update;
        auto opened = real_.open((*node)->source, writes ? OpenMode::update : OpenMode::read);
        if (!opened) return opened.error();
        source = std::move(*opened);
    }
    return std::unique_ptr<File>{std::make_unique<Handle>(*node, std::move(source), path)};
}

FileResult<void> TrialFiles::rename(const std::string& from, const std::string& to) {
    const auto node = find(from);
    if (!node) return node.error();
    changed_[from] = nullptr;
    changed_[to] = *node;
    return {};
}

FileResult<void> TrialFiles::unlink(const std::string& path) {
    if (const auto node = find(path); !node) return node.error();
    changed_[path] = nullptr;
    return {};
}

FileResult<std::vector<std::string>> TrialFiles::list(const std::string& directory) {
    const auto known = changed_.find(directory);
    if (known != changed_.end() && !(known->second && known->second->is_directory))
        return FileError{known->second ? ENOTDIR : ENOENT, "open", directory};
    const auto found = real_.list(directory);
    if (!found && known == changed_.end()) return found.error();
    std::set<std::string> names;
    if (found) names.insert(found->begin(), found->end());
    for (const auto& [path, node] : changed_) {
        if (!path.starts_with(directory) || path.rfind('/') != directory.size()) continue;
        if (node)
            names.insert(path.substr(directory.size() + 1));
        else
            names.erase(path.substr(directory.size() + 1));
    }
    return std::vector<std::string>{names.begin(), names.end()};
}

FileResult<void> TrialFiles::make_directory(const std::string& directory) {
    const auto found = list(directory);
    if (found) return {};
    if (found.error().code != ENOENT) return found.error();
    changed_[directory] = std::make_shared<Node>(Node{true, {}, 0, 0, {}});
    const auto slash = directory.rfind('/');
    return slash == 0 || slash == std::string::npos ? FileResult<void>{}
                                                    : make_directory(directory.substr(0, slash));
}

FileResult<void> TrialFiles::remove_directory(const std::string& directory) {
    const auto names = list(directory);
    if (!names) return names.error();
    if (!names->empty()) return FileError{ENOTEMPTY, "rmdir", directory};
    changed_[directory] = nullptr;
    return {};
}

}  // namespace conductor::storage
