// Appends what a node publishes to a file, in the lines that the program `ledger` reads. Several nodes may
// share the file: each entry is one write, so the file has the order of time. One thread.
#pragma once

#include <cstdio>
#include <memory>
#include <string>

#include "tests/simnode/block.hpp"

namespace conductor::simnode {

class Journal {
public:
    /// False if the file cannot be opened; errno has the reason.
    [[nodiscard]] bool open(const std::string& path, std::string node_name);
    /// Does nothing without a file. A failed write ends the process, because a missing line could hide a fork.
    void published(const Envelope& block, bool commit_failed);

private:
    struct Closer {
        void operator()(std::FILE* file) const noexcept { (void)std::fclose(file); }
    };
    std::unique_ptr<std::FILE, Closer> file_;
    std::string node_name_;
};

}  // namespace conductor::simnode
