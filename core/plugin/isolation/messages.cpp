#include "core/plugin/isolation/messages.hpp"

#include <cstring>
#include <tuple>

namespace conductor::plugin::isolation {
namespace {

auto fields(HttpEndpoint& x) {
    return std::tie(x.url, x.timeout, x.fields, x.ca, x.cert, x.key, x.token_file);
}
auto fields(Surroundings& x) {
    return std::tie(x.role, x.endpoints);
}
auto fields(Create& x) {
    return std::tie(x.name, x.id, x.options.values, x.options.secrets);
}
auto fields(ObservedEvent& x) {
    return std::tie(x.unix_ms, x.term, x.planned, x.kind, x.member, x.reason, x.by, x.line, x.json);
}
auto fields(Request& x) {
    return std::tie(x.call, x.instance, x.deadline, x.body);
}
auto fields(OptionSpec& x) {
    return std::tie(x.key, x.summary, x.fallback, x.choices, x.min, x.max, x.type, x.required, x.secret, x.live,
                    x.list);
}
auto fields(MetricSpec& x) {
    return std::tie(x.name, x.summary, x.label, x.counter);
}
auto fields(Descriptor& x) {
    return std::tie(x.id, x.kind, x.name, x.version, x.summary, x.options, x.metrics, x.reasons, x.interval,
                    x.timeout, x.single);
}
auto fields(Described& x) {
    return std::tie(x.error, x.plugins);
}
auto fields(control::Finding& x) {
    return std::tie(x.status, x.fault, x.reason, x.detail, x.since_unix);
}
auto fields(Returned& x) {
    return std::tie(x.call, x.status, x.error, x.finding, x.server_free_at);
}
auto fields(Logged& x) {
    return std::tie(x.instance, x.level, x.message, x.pairs);
}
auto fields(Measured& x) {
    return std::tie(x.instance, x.name, x.label_value, x.value);
}
auto fields(LinkedFile& x) {
    return std::tie(x.path, x.inode, x.written_ns);
}
auto fields(Linked& x) {
    return std::tie(x.files);
}
template <class A, class B>
auto fields(std::pair<A, B>& x) {
    return std::tie(x.first, x.second);
}

bool is_known(OptionType type) {
    return type >= OptionType::boolean && type <= OptionType::endpoint;
}
bool is_known(control::CheckStatus status) {
    return status <= control::CheckStatus::degraded;
}
bool is_known(control::FaultClass fault) {
    return fault <= control::FaultClass::builder_down;
}

/// One walk over a value either writes or reads it, so the two directions cannot disagree.
class Archive {
public:
    Archive() = default;
    explicit Archive(std::string_view input) : reads_{true}, input_{input} {}

    [[nodiscard]] bool has_read_all() const { return valid_ && input_.empty(); }
    [[nodiscard]] std::string& output() { return output_; }

    template <class T>
    void walk(T& value) {
        if constexpr (requires { fields(value); }) {
            std::apply([this](auto&... field) { (this->walk(field), ...); }, fields(value));
        } else if constexpr (!std::is_empty_v<T>) {
            static_assert(std::is_trivially_copyable_v<T>);
            bytes(&value, sizeof value);
            if constexpr (std::is_enum_v<T>) valid_ = valid_ && is_known(value);
        }
    }
    void walk(bool& flag) { flag = number(flag ? 1 : 0, 1) == 1; }
    void walk(std::string& text) {
        text.resize(number(text.size(), input_.size()));
        bytes(text.data(), text.size());
    }
    template <class T>
    void walk(std::optional<T>& maybe) {
        if (number(maybe ? 1 : 0, 1) == 1) walk(maybe ? *maybe : maybe.emplace());
    }
    // It grows only with the items that are really there.
    template <class T>
    void walk(std::vector<T>& items) {
        const auto count = number(items.size(), input_.size());
        for (std::size_t i = 0; i < count && valid_; ++i) walk(reads_ ? items.emplace_back() : items[i]);
    }
    template <class T>
    void walk(std::map<std::string, T, std::less<>>& map) {
        std::vector<std::pair<std::string, T>> entries{map.begin(), map.end()};
        walk(entries);
        map.insert(entries.begin(), entries.end());
    }
    template <class... T>
    void walk(std::variant<T...>& one_of) {
        const auto index = number(one_of.index(), sizeof...(T) - 1);
        if (reads_) one_of = std::array{std::variant<T...>{T{}}...}[index];
        std::visit([this](auto& chosen) { this->walk(chosen); }, one_of);
    }

private:
    /// Writes `own`, or reads a number of at most `most`.
    std::size_t number(std::size_t own, std::size_t most) {
        auto value = static_cast<std::uint32_t>(own);
        bytes(&value, sizeof value);
        valid_ = valid_ && (!reads_ || value <= most);
        return valid_ ? value : 0;
    }
    void bytes(void* at, std::size_t size) {
        if (!reads_) return void(output_.append(static_cast<const char*>(at), size));
        valid_ = valid_ && size <= input_.size();
        if (valid_) input_.remove_prefix(input_.copy(static_cast<char*>(at), size));
    }

    bool reads_{false};
    bool valid_{true};
    std::string_view input_;
    std::string output_;
};

template <class Message>
std::string framed(Message& message) {
    Archive body;
    body.walk(message);
    Archive frame;
    frame.walk(body.output());
    return std::move(frame.output());
}

}  // namespace

std::string encode(Request request) {
    return framed(request);
}

std::string encode(Notice notice) {
    return framed(notice);
}

template <class Message>
Result<std::vector<Message>, ErrorText> MessageReader<Message>::take(std::string_view bytes) {
    std::string_view rest{unread_ += bytes};
    std::vector<Message> messages;
    for (std::uint32_t size = 0; rest.size() >= sizeof size; rest.remove_prefix(sizeof size + size)) {
        std::memcpy(&size, rest.data(), sizeof size);
        if (size > largest_message) return ErrorText{"a message of more than 1 MiB"};
        if (rest.size() < sizeof size + size) break;
        Archive body{rest.substr(sizeof size, size)};
        body.walk(messages.emplace_back());
        if (!body.has_read_all()) return ErrorText{"a malformed message"};
    }
    unread_.erase(0, unread_.size() - rest.size());
    return messages;
}

template class MessageReader<Request>;
template class MessageReader<Notice>;

}  // namespace conductor::plugin::isolation
