#include "core/plugin/services/stored_blocks.hpp"

#include <chrono>
#include <future>
#include <memory>
#include <utility>

namespace conductor::plugin {

void StoredBlocks::serve(Reader reader) {
    const std::scoped_lock lock{mutex_};
    reader_ = std::move(reader);
}

StoredBlocks::Found StoredBlocks::read(const conductor_call& call, BlockNumber number, bool with_envelope) {
    constexpr std::chrono::milliseconds cancel_poll{10};
    const auto promised = std::make_shared<std::promise<Found>>();
    auto answer = promised->get_future();
    {
        const std::scoped_lock lock{mutex_};
        if (!reader_) return {};
        reader_(number, with_envelope, [promised](Found found) { promised->set_value(std::move(found)); });
    }
    const std::chrono::steady_clock::time_point deadline{std::chrono::nanoseconds{call.deadline_ns}};
    while (answer.wait_for(cancel_poll) != std::future_status::ready) {
        if (std::chrono::steady_clock::now() >= deadline) return {CONDUCTOR_TIMED_OUT};
        if (call.cancelled(&call) == 1) return {CONDUCTOR_CANCELLED};
    }
    return answer.get();
}

}  // namespace conductor::plugin
