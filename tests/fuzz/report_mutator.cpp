// libFuzzer's mutator for member_reports.cpp. Most changes of single bytes make the JSON invalid, and never
// reach the diagnosis. So three of four changes replace a whole value, or add a key to a report.
#include <algorithm>
#include <array>
#include <random>

#include "core/conductor/report/report.hpp"
#include "core/lib/base/json_view.hpp"

using namespace conductor;

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t max_size);

namespace {

constexpr auto flags = std::to_array<std::string_view>({"true", "false", "null"});
constexpr auto numbers = std::to_array<std::string_view>(
    {"0", "1", "-1", "100", "60000", "9223372036854775807", "-9223372036854775808", "18446744073709551615"});
constexpr auto strings = std::to_array<std::string_view>(
    {R"("")", R"("a")", R"("b")", R"("c")", R"("<x>\u001b")", R"("healthy")", R"("degraded")", R"("stalled")",
     R"("unhealthy")", R"("forked")", R"("on_chain")", R"("ready")", R"("behind")", R"("cannot")"});
constexpr auto containers = std::to_array<std::string_view>(
    {"[]", R"([""])", R"(["b"])", R"(["a","c"])", "[{}]", "{}", R"({"number":1,"hash":"0x01"})"});

class Mutator {
public:
    explicit Mutator(unsigned seed) : random_{seed} {}

    /// Empty if the bytes should be changed instead.
    std::string changed(std::string_view input) {
        const auto answers = json::View::parse(input).elements();
        if (answers.empty() || random_() % 4 == 0) return {};
        const auto answer = any_of(answers);
        if (answer.is_object() && random_() % 3 == 0) {
            static const auto full_report = report::to_json({});
            static const auto keys = json::View::parse(full_report).members();
            const auto [key, value] = any_of(keys);
            // The last of equal keys counts.
            const auto closing_brace = answer.raw().substr(answer.raw().size() - 1);
            return replaced(input, closing_brace, ",\"" + key + "\":" + value_like(value.raw()) + "}");
        }
        const auto values = values_in(answers);
        const auto old = any_of(values).raw();
        const auto other = any_of(values).raw();
        return replaced(input, old, other.front() == old.front() ? std::string{other} : value_like(old));
    }

private:
    template <class Range>
    typename Range::value_type any_of(const Range& range) {
        return range[random_() % range.size()];
    }

    std::string value_like(std::string_view old) {
        const char first = old == "null" ? "t0{"[random_() % 3] : old.front();
        if (first == 't' || first == 'f') return std::string{any_of(flags)};
        if (first == '"') return std::string{any_of(strings)};
        return std::string{first == '[' || first == '{' ? any_of(containers) : any_of(numbers)};
    }

    static std::vector<json::View> values_in(std::vector<json::View> values) {
        for (std::size_t i = 0; i < values.size(); ++i) {
            const auto parent = values[i];
            for (const auto& element : parent.elements()) values.push_back(element);
            for (const auto& member : parent.members()) values.push_back(member.second);
        }
        return values;
    }

    /// `part` points into `input`.
    static std::string replaced(std::string_view input, std::string_view part, const std::string& by) {
        return std::string{input}.replace(static_cast<std::size_t>(part.data() - input.data()), part.size(),
                                          by);
    }

    std::mt19937 random_;
};

}  // namespace

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size, std::size_t max_size,
                                               unsigned seed) {
    const auto changed = Mutator{seed}.changed({reinterpret_cast<const char*>(data), size});
    if (changed.empty() || changed.size() > max_size) return LLVMFuzzerMutate(data, size, max_size);
    std::ranges::copy(changed, data);
    return changed.size();
}
