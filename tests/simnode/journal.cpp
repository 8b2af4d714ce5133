#include "tests/simnode/journal.hpp"

#include "core/lib/base/check.hpp"

namespace conductor::simnode {

bool Journal::open(const std::string& path, std::string node_name) {
    node_name_ = std::move(node_name);
    file_.reset(std::fopen(path.c_str(), "ae"));
    return file_ != nullptr;
}

void Journal::published(const Envelope& block, bool commit_failed) {
    if (!file_) return;
    const auto subject = node_name_ + ' ' + std::to_string(block.number.value()) + ' ' + to_hex(block.hash);
    auto lines = commit_failed ? "commit-failed " + subject + '\n' : std::string{};
    lines += "published " + subject + ' ' + to_hex(block.parent) + '\n';
    const bool written = std::fputs(lines.c_str(), file_.get()) >= 0 && std::fflush(file_.get()) == 0;
    CONDUCTOR_CHECK(written);
}

}  // namespace conductor::simnode
