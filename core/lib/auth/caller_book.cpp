#include "core/lib/auth/caller_book.hpp"

#include <algorithm>
#include <functional>

namespace conductor::auth {

namespace {

constexpr Duration log_period = std::chrono::minutes{1};

bool same_caller(const RefusedCaller& a, const RefusedCaller& b) {
    return a.address == b.address && a.method == b.method && a.name == b.name;
}

bool same_caller(const PlainCaller& a, const PlainCaller& b) {
    return a.address == b.address && a.port == b.port;
}

template <class Entry, class Caller>
bool note_in(std::vector<Entry>& entries, Caller caller) {
    const auto now = caller.last;
    const auto known =
        std::ranges::find_if(entries, [&](const Entry& e) { return same_caller(e.caller, caller); });
    if (known == entries.end()) {
        if (entries.size() == CallerBook::capacity)
            entries.erase(std::ranges::min_element(entries, {}, [](const Entry& e) { return e.caller.last; }));
        entries.push_back({std::move(caller), now});
        return true;
    }
    ++known->caller.count;
    known->caller.last = now;
    if (now - known->logged < log_period) return false;
    known->logged = now;
    return true;
}

template <class Caller, class Entry>
std::vector<Caller> seen_since(const std::vector<Entry>& entries, Instant since) {
    std::vector<Caller> callers;
    for (const auto& entry : entries)
        if (entry.caller.last >= since) callers.push_back(entry.caller);
    std::ranges::sort(callers, std::greater{}, &Caller::last);
    return callers;
}

}  // namespace

bool CallerBook::note_refused(std::string_view name, std::string_view address, std::string_view method,
                              Roles needed, Instant now) {
    RefusedCaller caller{std::string{name}, std::string{address}, std::string{method}, needed, 1, now};
    const std::lock_guard lock{mutex_};
    return note_in(refused_, std::move(caller));
}

bool CallerBook::note_plain(std::string_view port, std::string_view address, Instant now) {
    PlainCaller caller{std::string{port}, std::string{address}, 1, now};
    const std::lock_guard lock{mutex_};
    return note_in(plain_, std::move(caller));
}

void CallerBook::note_question(LeaderQuestion question) {
    constexpr std::size_t most_questions = 4096;
    const std::lock_guard lock{mutex_};
    if (listens() && questions_.size() < most_questions) questions_.push_back(std::move(question));
}

std::vector<LeaderQuestion> CallerBook::take_questions() {
    const std::lock_guard lock{mutex_};
    listens_.store(false);
    return std::exchange(questions_, {});
}

void CallerBook::note_node(NodeCall call) {
    const std::lock_guard lock{mutex_};
    node_ = std::move(call);
}

std::optional<NodeCall> CallerBook::node() const {
    const std::lock_guard lock{mutex_};
    return node_;
}

std::vector<RefusedCaller> CallerBook::refused(Instant since) const {
    const std::lock_guard lock{mutex_};
    return seen_since<RefusedCaller>(refused_, since);
}

std::vector<PlainCaller> CallerBook::plain(Instant since) const {
    const std::lock_guard lock{mutex_};
    return seen_since<PlainCaller>(plain_, since);
}

}  // namespace conductor::auth
