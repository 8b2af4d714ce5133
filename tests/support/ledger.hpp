// The judge of "one chain". It is told every block that any node publishes, and nothing
// that a member believes. The simulator links it; tests of real processes reach it through the program
// `ledger`.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace conductor::test {

/// The warnings that an operator can accept.
enum class Risk : std::uint8_t { force, reset_head_hash, fenced_the_others, override_unseen };
/// Reads `force`, `reset-head-hash`, `i-fenced-the-others` or `override-unseen`.
[[nodiscard]] std::optional<Risk> read_risk(std::string_view word);

/// The rule: each number has one hash, and each block's parent is the block before it. There are three
/// exceptions: an operator has accepted the risk, a node has published a block whose commit had failed, or L1
/// has dropped one of the two branches from the block at which they part.
class Ledger {
public:
    struct Block {
        std::string node;  ///< that built it
        std::uint64_t number{0};
        std::string hash;
        std::string parent;
    };
    struct Verdict {
        std::size_t blocks{0};
        std::size_t excused{0};  ///< conflicts that an exception covers
        std::vector<std::string> violations;
    };

    /// Call these in the order of time.
    void published(Block block);
    /// May come before or after published().
    void commit_failed(const std::string& hash) { failed_.insert(hash); }
    /// The simulated L1, never a member, says that this block and its descendants are no longer valid. Name
    /// only the first block of the branch. May come before or after published().
    void dropped_by_l1(const std::string& hash) { dropped_.insert(hash); }
    void risk_accepted(Risk /*risk*/) { risk_open_ = true; }
    /// The operator has accepted the loss of the blocks with these numbers, and of no others.
    void given_up(std::uint64_t first, std::uint64_t last) {
        by_number_.erase(by_number_.lower_bound(first), by_number_.upper_bound(last));
    }
    /// The operator has repaired the chain. It is now the ancestry of the block that was published last.
    void risk_over();

    [[nodiscard]] bool risk_open() const noexcept { return risk_open_; }
    [[nodiscard]] Verdict verdict() const;

private:
    struct Conflict {
        std::size_t earlier, later;  // places in blocks_
        bool risked;
    };
    [[nodiscard]] const Block* parent_of(const Block& block) const;
    [[nodiscard]] std::string oldest_dropped(const Block& block) const;
    [[nodiscard]] bool parted_with_reason(const Block& one, const Block& other) const;

    std::vector<Block> blocks_;
    std::map<std::string, std::size_t> by_hash_;
    std::multimap<std::uint64_t, std::size_t> by_number_;  // without branches that an operator has given up
    std::set<std::string> failed_;
    std::set<std::string> dropped_;
    std::vector<Conflict> conflicts_;
    bool risk_open_{false};
};

}  // namespace conductor::test
