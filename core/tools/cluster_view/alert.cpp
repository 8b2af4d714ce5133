#include "core/tools/cluster_view/alert.hpp"

#include <algorithm>
#include <boost/crc.hpp>

#include "core/lib/base/utf8.hpp"
#include "core/tools/cluster_view/attention.hpp"

namespace conductor::cluster_view {
namespace {

std::string short_digest(std::string_view text) {
    boost::crc_32_type sum;
    sum.process_bytes(text.data(), text.size());
    return std::to_string(sum.checksum());
}

}  // namespace

Alert as_alert(const Problem& problem) {
    Alert out{key_of(problem), std::string{name_of(problem.code)}, problem.member, problem.text, problem.fix,
              problem.critical};
    for (const auto& cause : problem.particulars.causes) out.causes.push_back(short_digest(cause));
    if (problem.stopped) out.causes.push_back(short_digest(out.code));  // that and why the chain stands
    std::ranges::sort(out.causes);
    out.group_key = short_digest(problem.group_key.empty() ? out.key : problem.group_key);
    return out;
}

bool says_the_same(const Alert& one, const Alert& other) {
    return one.critical == other.critical && one.causes == other.causes;
}

Alert shortened(Alert alert) {
    for (auto* words : {&alert.text, &alert.fix}) {
        constexpr std::size_t longest = 1000;
        if (words->size() > longest) *words = std::string{text::cut(*words, longest)} + "…";
    }
    return alert;
}

}  // namespace conductor::cluster_view
