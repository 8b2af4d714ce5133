// The writer and the reader that the lists of fields in report.hpp drive.
#include "core/conductor/report/report.hpp"

#include <algorithm>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::report {

namespace {

class Writer {
public:
    Writer& operator()(std::string_view key, auto& value) {
        object_.raw(key, write(value));
        return *this;
    }
    Writer& required(std::string_view key, auto& value) { return (*this)(key, value); }
    template <class T>
    Writer& unless_empty(std::string_view key, T& value) {
        return value == T{} ? *this : (*this)(key, value);
    }

    template <class T>
    static std::string write(T& value) {
        if constexpr (requires(Writer writer) { value.fields(writer); }) {
            Writer writer;
            value.fields(writer);
            return writer.object_.text();
        } else if constexpr (requires { value.text(); }) {
            return json::quote(value.text());
        } else {
            return json::encode(value);
        }
    }
    static std::string write(WaitReason& reason) { return json::quote(name_of(reason)); }
    static std::string write(Branch& branch) {
        if (branch == Branch::unknown) return "null";
        return json::quote(branch == Branch::forked ? "forked" : "on_chain");
    }
    template <class T>
    static std::string write(std::optional<T>& maybe) {
        return maybe ? write(*maybe) : "null";
    }
    template <class T>
    static std::string write(std::vector<T>& items) {
        json::Array out;
        for (auto& item : items) out.raw(write(item));
        return out.text();
    }
    template <class T>
    static std::string write(std::map<std::string, T>& entries) {
        json::Object out;
        for (auto& [key, value] : entries) out.raw(key, write(value));
        return out.text();
    }

private:
    json::Object object_;
};

/// Scans its object once. A field keeps its default if its key is absent or has another type. An object without
/// a required key is unreadable. As in json::View, a key matches in any letter case, and the last duplicate
/// wins.
class Reader {
public:
    explicit Reader(const json::View& object) : members_{object.members()}, complete_{object.is_object()} {}

    Reader& operator()(std::string_view key, auto& value) {
        read(at(key), value);
        return *this;
    }
    Reader& required(std::string_view key, auto& value) {
        complete_ = read(at(key), value) && complete_;
        return *this;
    }
    Reader& unless_empty(std::string_view key, auto& value) { return (*this)(key, value); }

    [[nodiscard]] bool complete() const { return complete_; }
    [[nodiscard]] json::View at(std::string_view key) const {
        for (auto it = members_.rbegin(); it != members_.rend(); ++it)
            if (it->first.size() == key.size() && text::lower(it->first) == text::lower(key)) return it->second;
        return {};
    }

    template <class T>
    static bool read(const json::View& in, T& value) {
        if constexpr (requires(Reader reader) { value.fields(reader); }) {
            Reader reader{in};
            value.fields(reader);
            if (!reader.complete_) value = {};
            return reader.complete_;
        } else if constexpr (std::same_as<T, bool>) {
            return take(in.boolean(), value);
        } else if constexpr (std::same_as<T, std::uint64_t>) {
            return take(in.u64(), value);
        } else if constexpr (std::same_as<T, std::int64_t>) {
            return take(in.i64(), value);
        } else {
            return take(in.string(), value);
        }
    }
    static bool read(const json::View& in, WaitReason& reason) {
        reason = peer_status::wait_reason_named(in.string().value_or(""));
        return in.string().has_value();
    }
    static bool read(const json::View& in, Branch& branch) {
        const auto code = in.string();
        branch = code == "forked" ? Branch::forked : code == "on_chain" ? Branch::on_chain : Branch::unknown;
        return true;
    }
    template <class T>
    static bool read(const json::View& in, std::optional<T>& maybe) {
        if (!read(in, maybe.emplace())) maybe.reset();
        return maybe.has_value();
    }
    template <class T>
    static bool read(const json::View& in, std::vector<T>& items) {
        for (const auto& item : in.elements()) read(item, items.emplace_back());
        return in.is_array();
    }
    template <class T>
    static bool read(const json::View& in, std::map<std::string, T>& entries) {
        for (const auto& [key, value] : in.members()) read(value, entries[key] = {});
        return in.is_object();
    }

private:
    template <class T>
    static bool take(auto found, T& value) {
        if (found) value = T{std::move(*found)};
        return found.has_value();
    }

    std::vector<std::pair<std::string, json::View>> members_;
    bool complete_;
};

template <class T>
std::vector<T> read_list(std::string_view text) {
    std::vector<T> out;
    Reader::read(json::View::parse(text), out);
    return out;
}

std::optional<Report> report_in(const json::View& in) {
    Report report;
    Reader reader{in};
    report.fields(reader);
    const auto lacks_id = [](const auto& one) { return one.id.empty(); };
    if (!reader.complete() || lacks_id(report) || std::ranges::any_of(report.servers, lacks_id))
        return std::nullopt;
    return report;
}

}  // namespace

std::uint64_t recovery_term(std::string_view cluster_id) {
    const auto dash = cluster_id.find('-');
    if (dash == std::string_view::npos) return 0;
    return text::to_integer<std::uint64_t>(cluster_id.substr(dash + 1)).value_or(0);
}

std::string events_json(std::vector<Event> events) {
    return Writer::write(events);
}

std::vector<Event> read_events(std::string_view text) {
    return read_list<Event>(text);
}

std::string observers_json(std::vector<ObserverState> observers) {
    return Writer::write(observers);
}

std::vector<ObserverState> read_observers(std::string_view text) {
    return read_list<ObserverState>(text);
}

std::string to_json(const Report& report) {
    auto copy = report;  // the lists of fields also serve the reader, so they take no constant
    return Writer::write(copy);
}

std::optional<Report> report_from_json(std::string_view text) {
    return report_in(json::View::parse(text));
}

std::vector<Report> reports_from_json(std::string_view text) {
    std::vector<Report> reports;
    for (const auto& element : json::View::parse(text).elements())
        if (auto report = report_in(element)) reports.push_back(*std::move(report));
    return reports;
}

}  // namespace conductor::report
