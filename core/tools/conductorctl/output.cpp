#include "core/tools/conductorctl/output.hpp"

#include <algorithm>
#include <numeric>

#include "core/lib/base/check.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/base/utf8.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::conductorctl {
namespace {

constexpr std::size_t gap = 2;

std::string capitals(std::string text) {
    for (char& c : text)
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    return text;
}

}  // namespace

std::string painted(const std::string& text, Color color) {
    if (color == Color::none) return text;
    return "\x1b[" + std::to_string(static_cast<int>(color)) + "m" + text + "\x1b[0m";
}

void Table::add(std::vector<std::string> row, std::vector<Color> colors) {
    CONDUCTOR_CHECK(row.size() == columns_.size());
    colors.resize(row.size(), Color::none);
    rows_.push_back({std::move(row), std::move(colors)});
}

void Table::drop_last_column() {
    columns_.pop_back();
    for (auto& row : rows_) row.cells.pop_back();
}

std::vector<Table::Row> Table::all_rows() const {
    std::vector<Row> all{Row{columns_, std::vector<Color>(columns_.size(), Color::bold)}};
    for (auto& heading : all.front().cells) heading = capitals(heading);
    all.insert(all.end(), rows_.begin(), rows_.end());
    for (auto& row : all)
        for (auto& cell : row.cells) cell = cluster_view::printable(cell);
    return all;
}

std::vector<std::size_t> Table::column_widths() const {
    std::vector<std::size_t> widths(columns_.size(), 0);
    for (const auto& row : all_rows())
        for (std::size_t i = 0; i < widths.size(); ++i)
            widths[i] = std::max(widths[i], text::count_characters(row.cells[i]));
    return widths;
}

std::size_t Table::width() const {
    const auto widths = column_widths();
    return std::accumulate(widths.begin(), widths.end(), gap * (widths.size() - 1));
}

std::string Table::text(bool color, std::size_t width) const {
    const auto all = all_rows();
    const auto widths = column_widths();
    std::string out;
    for (std::size_t next = 1; next == 1 || next < widths.size();) {
        std::vector<std::size_t> shown{0};
        for (auto used = widths[0]; next < widths.size(); shown.push_back(next++)) {
            used += gap + widths[next];
            if (used > width && shown.size() > 1) break;
        }
        if (!out.empty()) out += '\n';
        for (const auto& row : all) {
            for (const auto i : shown) {
                out += painted(row.cells[i], color ? row.colors[i] : Color::none);
                out.append(widths[i] - text::count_characters(row.cells[i]) + gap, ' ');
            }
            out.erase(out.find_last_not_of(' ') + 1);
            out += '\n';
        }
        if (widths.size() == 1) break;
    }
    return out;
}

std::string Table::json() const {
    std::string out = "[";
    for (const auto& row : rows_) {
        json::Object object;
        for (std::size_t i = 0; i < columns_.size(); ++i) object.add(columns_[i], row.cells[i]);
        out += (&row == &rows_.front() ? "\n  " : ",\n  ") + object.text();
    }
    return out + (rows_.empty() ? "]\n" : "\n]\n");
}

std::string wrapped(const std::string& text, std::size_t indent, std::size_t width) {
    return text::join(text::wrapped_lines(text, width - std::min(indent, width)),
                      "\n" + std::string(indent, ' '));
}

}  // namespace conductor::conductorctl
