#include "core/conductor/metrics/exposition.hpp"

#include <algorithm>
#include <functional>
#include <string_view>

#include "core/lib/base/go_text.hpp"

namespace conductor::metrics {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

std::string_view type_name(MetricType type) noexcept {
    if (type == MetricType::Counter) return "counter";
    if (type == MetricType::Gauge) return "gauge";
    return type == MetricType::Histogram ? "histogram" : "untyped";
}

void append_escaped(std::string& out, std::string_view text, bool quotes) {
    for (const char c : text) {
        if (c == '\\')
            out += "\\\\";
        else if (c == '\n')
            out += "\\n";
        else if (c == '"' && quotes)
            out += "\\\"";
        else
            out += c;
    }
}

void append_sample(std::string& out, std::string_view name, const std::vector<ClientMetric::Label>& labels,
                   double value) {
    out += name;
    char before = '{';
    for (const auto& label : labels) {
        out += before;
        out.append(label.name).append("=\"");
        append_escaped(out, label.value, true);
        out += '"';
        before = ',';
    }
    if (before == ',') out += '}';
    out += ' ';
    out.append(go_float(value)) += '\n';
}

void append_histogram(std::string& out, const std::string& name, const ClientMetric& metric) {
    const auto& histogram = metric.histogram;
    auto labels = metric.label;
    labels.push_back({"le", ""});  // Go writes this label last
    for (const auto& bucket : histogram.bucket) {
        labels.back().value = go_float(bucket.upper_bound);
        append_sample(out, name + "_bucket", labels, static_cast<double>(bucket.cumulative_count));
    }
    append_sample(out, name + "_sum", metric.label, histogram.sample_sum);
    append_sample(out, name + "_count", metric.label, static_cast<double>(histogram.sample_count));
}

}  // namespace

std::string exposition(std::vector<MetricFamily> families) {
    std::ranges::sort(families, {}, &MetricFamily::name);
    std::string out;
    for (auto& family : families) {
        if (family.metric.empty()) continue;
        out.append("# HELP ").append(family.name) += ' ';
        append_escaped(out, family.help, false);
        out.append("\n# TYPE ").append(family.name) += ' ';
        out.append(type_name(family.type)) += '\n';
        std::ranges::sort(family.metric, std::less{}, &ClientMetric::label);
        for (const auto& metric : family.metric) {
            if (family.type == MetricType::Histogram)
                append_histogram(out, family.name, metric);
            else
                append_sample(out, family.name, metric.label,
                              family.type == MetricType::Counter ? metric.counter.value : metric.gauge.value);
        }
    }
    return out;
}

}  // namespace conductor::metrics
