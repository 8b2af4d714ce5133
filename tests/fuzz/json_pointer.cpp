// The first line of the input is a JSON pointer, and the rest is the text in which `select` looks it up. The
// value must be a part of the text and select itself. The SDK's test host has a parser of its own, which must
// give the same result as the daemon's.
#include <conductor/testing/select.hpp>

#include "core/lib/base/check.hpp"
#include "core/lib/base/go_text.hpp"
#include "core/plugin/common/text.hpp"
#include "core/plugin/services/json_select.hpp"

using namespace conductor;
using plugin::as_slice;
using plugin::as_view;

namespace {

struct Selection {
    conductor_status status{};
    conductor_json value{};
    std::string content{};
};

template <class Select>
Selection selected(Select select, std::string_view json, std::string_view pointer) {
    plugin::BoundedText content{plugin::detail_bound};
    Selection out;
    out.value.size = sizeof out.value;
    out.value.text = content.sink();
    out.status = select(as_slice(json), as_slice(pointer), &out.value);
    out.value.text = {};
    out.content = content.take();
    return out;
}

conductor_status select_of_sdk(conductor_text json, conductor_text pointer, conductor_json* out) {
    return testing::select(nullptr, json, pointer, out);
}

void check_equal(const Selection& one, const Selection& other) {
    CONDUCTOR_CHECK(one.status == other.status);
    CONDUCTOR_CHECK(one.content == other.content);
    const auto &a = one.value, &b = other.value;
    CONDUCTOR_CHECK(a.kind == b.kind);
    CONDUCTOR_CHECK(a.raw.data == b.raw.data && a.raw.size == b.raw.size);
    CONDUCTOR_CHECK(a.length == b.length);
    CONDUCTOR_CHECK(a.boolean == b.boolean);
    CONDUCTOR_CHECK(a.fits == b.fits);
    CONDUCTOR_CHECK((a.fits & CONDUCTOR_FITS_INT64) == 0 || a.as_int64 == b.as_int64);
    CONDUCTOR_CHECK((a.fits & CONDUCTOR_FITS_UINT64) == 0 || a.as_uint64 == b.as_uint64);
    CONDUCTOR_CHECK((a.fits & CONDUCTOR_FITS_REAL) == 0 || a.as_real == b.as_real);
}

bool is_utf8(std::string_view text) {
    while (!text.empty()) {
        const auto rune = first_rune(text);
        if (!rune.valid) return false;
        text.remove_prefix(rune.size);
    }
    return true;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view input{reinterpret_cast<const char*>(data), size};
    const auto pointer = input.substr(0, input.find('\n'));
    const auto json = input.substr(std::min(size, pointer.size() + 1));

    const auto found = selected(plugin::json_select, json, pointer);
    CONDUCTOR_CHECK(found.status != CONDUCTOR_INTERNAL);
    if (found.value.kind != CONDUCTOR_JSON_MISSING) {
        const auto raw = as_view(found.value.raw);
        CONDUCTOR_CHECK(raw.data() >= json.data() && raw.data() + raw.size() <= json.data() + json.size());
        check_equal(found, selected(plugin::json_select, raw, ""));
    }
    // services.h does not say what becomes of invalid UTF-8.
    const auto of_sdk = selected(select_of_sdk, json, pointer);
    if (is_utf8(json)) check_equal(found, of_sdk);
    return 0;
}
