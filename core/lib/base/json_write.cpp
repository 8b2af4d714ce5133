#include "core/lib/base/json_write.hpp"

#include "core/lib/base/go_text.hpp"

namespace conductor::json {

std::string quote(std::string_view text) {
    std::string out;
    out.reserve(text.size() + 2);
    json_quote(out, text, JsonDialect::encoder);
    return out;
}

Object& Object::raw(std::string_view key, std::string_view value) {
    if (!members_.empty()) members_ += ',';
    members_.append(quote(key)).append(":").append(value);
    return *this;
}

Array& Array::raw(std::string_view value) {
    if (!elements_.empty()) elements_ += ',';
    elements_ += value;
    return *this;
}

}  // namespace conductor::json
