#include "core/tools/cluster_view/disclosure.hpp"

#include <algorithm>

#include "core/lib/base/json_view.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"

namespace conductor::cluster_view {

namespace {

bool accepts(const Report& report, const auth::Reader& reader) {
    return reader.is_among(report.readers) && !(reader.exposed && report.tls.mode == TlsMode::require);
}

}  // namespace

// It works on the text, so that the keys of a later version pass.
std::string report_for(const auth::Reader& reader, std::string_view report) {
    const auto in = json::View::parse(report);
    if (reader.member || !in["readers"].raw().starts_with('[')) return std::string{report};
    json::Object out;
    for (const auto& [key, value] : in.members()) out.raw(key, key == "readers" ? "[]" : value.raw());
    return out.text();
}

std::string reports_for(const auth::Reader& reader, std::string_view reports) {
    std::vector<std::string> out;
    for (const auto& element : json::View::parse(reports).elements())
        if (const auto report = read_report(element.raw()); report && accepts(*report, reader))
            out.push_back(report_for(reader, element.raw()));
    return "[" + text::join(out, ",") + "]";
}

std::vector<std::string> refusing(const auth::Reader& reader, const Cluster& cluster, const std::string& self) {
    std::vector<std::string> ids;
    for (const auto& member : cluster.members)
        if (const auto& report = member.report ? member.report : member.foreign;
            report && member.id != self && !accepts(*report, reader))
            ids.push_back(member.id);
    return ids;
}

Cluster without_reports_of(const std::vector<std::string>& ids, Cluster cluster) {
    for (auto& member : cluster.members) {
        if (std::ranges::count(ids, member.id) == 0) continue;
        member.report.reset();
        member.foreign.reset();
        member.cause = NoReport::locked;
        member.error = "it would refuse this request";
        member.unlock =
            "Open the page of a member that requires authentication, with a monitor token and with TLS if it "
            "requires that.";
    }
    return cluster;
}

}  // namespace conductor::cluster_view
