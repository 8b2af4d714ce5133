#include "core/plugin/kinds/observer.hpp"

#include <utility>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/utf8.hpp"
#include "core/plugin/common/text.hpp"

namespace conductor::plugin {
namespace {

// Slack and Mattermost read markup in `text`. Entities and a space without width disarm it, and leave the line
// as it looks to a person.
std::string for_chat(std::string_view line) {
    const auto lower = text::lower(line);
    std::string out;
    for (std::size_t i = 0; i < line.size(); ++i) {
        const char c = line[i];
        const auto so_far = std::string_view{lower}.substr(0, i + 1);
        const auto rest = line.substr(i + 1);
        out += c == '&' ? "&amp;" : c == '<' ? "&lt;" : c == '>' ? "&gt;" : std::string{c};
        const bool mentions = c == '@' || c == '#' || c == '~';
        const bool links = (c == ':' && rest.starts_with("//")) || (c == ']' && rest.starts_with('(')) ||
                           so_far.ends_with("www") || so_far.ends_with("mailto");
        if (mentions || links) out += "\u200b";
    }
    return out;
}

// Discord refuses more than 2,000 characters. The middle is left out, because the end has the fix.
std::string shortened(std::string text) {
    constexpr std::size_t head = 1300, tail = 600;
    if (text.size() <= head + tail + 100) return text;
    const auto start_of_character = [&](std::size_t at) {
        at = text::cut(text, at).size();
        const auto entity = text.find_last_of("&;", at - 1);
        return entity != std::string::npos && text[entity] == '&' ? entity : at;
    };
    const auto from = start_of_character(head);
    return text.replace(from, start_of_character(text.size() - tail) - from, " … ");
}

}  // namespace

ObservedEvent completed(ObservedEvent event, const std::string& sender, const std::string& network,
                        const json::Object& more) {
    if (!network.empty()) event.line = network + ": " + event.line;
    for (auto* words : {&event.member, &event.reason, &event.by, &event.line}) *words = sanitize_text(*words);
    json::Object all;
    all.add("text", shortened(for_chat(event.line)))
        .add("kind", event.kind)
        .add("member", event.member)
        .add("reason", event.reason)
        .add("by", event.by)
        .add("planned", event.planned)
        .add("unixMs", event.unix_ms)
        .add("term", event.term)
        .add("sender", sender)
        .add("network", network);
    all.add("parse", "none");  // Slack would make a link of a bare domain
    const auto further = more.text();
    for (const auto& [key, value] : json::View::parse(further).members()) all.raw(key, value.raw());
    event.json = all.text();
    return event;
}

void observe(Instance& instance, const ObservedEvent& event, Instance::Limit limit,
             std::function<void(Result<conductor_status, CallError>)> done) {
    instance.call<conductor_observer>(
        "observe", limit, std::make_shared<ObservedEvent>(event),
        [](const conductor_observer& table, void* self, const conductor_call& call, const ObservedEvent& own) {
            const conductor_event told{
                sizeof(conductor_event), own.planned ? 1U : 0U, own.unix_ms * 1'000'000, own.term,
                as_slice(own.kind),      as_slice(own.member),  as_slice(own.reason),    as_slice(own.by),
                as_slice(own.line),      as_slice(own.json)};
            return table.observe(self, &call, &told);
        },
        [](const ObservedEvent&, conductor_status status) { return status; }, std::move(done));
}

bool may_pass(const CallError& error) {
    // A call that did not end by itself has the status TIMED_OUT.
    return error.status == CONDUCTOR_UNREACHABLE || error.status == CONDUCTOR_REMOTE_ERROR ||
           error.status == CONDUCTOR_TIMED_OUT || error.status == CONDUCTOR_CANCELLED;
}

}  // namespace conductor::plugin
