#include "core/tools/conductorctl/output.hpp"

#include <algorithm>
#include <sstream>

#include "core/lib/base/check.hpp"
#include "core/lib/base/json_write.hpp"
#include "core/tools/cluster_view/cluster.hpp"

namespace conductor::conductorctl {
namespace {

std::string capitals(std::string text) {
    for (char& c : text)
        if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
    return text;
}

std::size_t code_points(const std::string& text) {
    return static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xc0) != 0x80; }));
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

std::string Table::text(bool color) const {
    std::vector<Row> all{Row{columns_, std::vector<Color>(columns_.size(), Color::bold)}};
    for (auto& heading : all.front().cells) heading = capitals(heading);
    all.insert(all.end(), rows_.begin(), rows_.end());
    std::vector<std::size_t> widths(columns_.size(), 0);
    for (auto& row : all) {
        for (std::size_t i = 0; i < widths.size(); ++i) {
            row.cells[i] = cluster_view::printable(row.cells[i]);
            widths[i] = std::max(widths[i], code_points(row.cells[i]));
        }
    }

    std::string out;
    for (const auto& row : all) {
        for (std::size_t i = 0; i < widths.size(); ++i) {
            out += painted(row.cells[i], color ? row.colors[i] : Color::none);
            out.append(widths[i] - code_points(row.cells[i]) + 2, ' ');
        }
        out.erase(out.find_last_not_of(' ') + 1);
        out += '\n';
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
    std::string out;
    std::size_t column = indent;
    std::istringstream words{text};
    for (std::string word; words >> word;) {
        if (!out.empty()) {
            const bool fits = column + 1 + word.size() <= width;
            out += fits ? " " : "\n" + std::string(indent, ' ');
            column = fits ? column + 1 : indent;
        }
        out += word;
        column += word.size();
    }
    return out;
}

}  // namespace conductor::conductorctl
