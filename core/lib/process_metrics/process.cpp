#include "core/lib/process_metrics/process.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <cmath>
#include <cstdint>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "core/lib/base/text.hpp"

namespace conductor::metrics {

namespace {

using prometheus::MetricType;

// Field `number` of the line in /proc/self/stat, counted as in proc(5). Field 2 is the program's name in
// parentheses, which may itself contain `)` and spaces.
std::optional<double> stat_field(std::string_view line, std::size_t number) {
    const auto fields = text::split(text::trim(line.substr(line.rfind(')') + 1)), ' ');
    if (number - 3 >= fields.size()) return std::nullopt;
    return text::to_integer<std::uint64_t>(fields[number - 3]);
}

// From the clocks, because systemd's ProcSubset=pid hides /proc/stat. Computed once, because alerts take a
// change of the start time for a restart.
double boot_time_s() {
    const auto now_s = [](clockid_t clock) {
        timespec time{};
        ::clock_gettime(clock, &time);
        return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) / 1e9;
    };
    static const double booted = std::floor(now_s(CLOCK_REALTIME) - now_s(CLOCK_BOOTTIME));
    return booted;
}

// Not from /proc/self/stat, where qemu-user reports 0.
std::optional<double> resident_pages() {
    double all = 0, resident = 0;
    return std::ifstream{"/proc/self/statm"} >> all >> resident ? std::optional{resident} : std::nullopt;
}

std::optional<double> open_descriptors() {
    std::error_code error;
    double count = 0;
    for (std::filesystem::directory_iterator entry{"/proc/self/fd", error}, end; entry != end;
         entry.increment(error))
        ++count;
    return error ? std::nullopt : std::optional{count};
}

std::optional<double> limit_of(decltype(RLIMIT_AS) resource) {
    rlimit limit{};
    if (getrlimit(resource, &limit) != 0) return std::nullopt;
    return static_cast<double>(limit.rlim_cur);
}

// A counter of the whole network namespace, as in other client libraries. In the file, each line of names is
// followed by a line of numbers.
std::optional<double> network_counter(std::string_view name) {
    std::ifstream file{"/proc/self/net/netstat"};
    for (std::string heading, row; std::getline(file, heading) && std::getline(file, row);) {
        const auto names = text::split(heading, ' ');
        const auto numbers = text::split(row, ' ');
        for (std::size_t i = 0; i < names.size() && i < numbers.size(); ++i)
            if (names[0] == "IpExt:" && names[i] == name) return text::to_integer<std::uint64_t>(numbers[i]);
    }
    return std::nullopt;
}

}  // namespace

std::vector<prometheus::MetricFamily> process_families() {
    std::vector<prometheus::MetricFamily> out;
    const auto add = [&out](const char* name, const char* help, MetricType type, std::optional<double> value) {
        if (!value) return;
        prometheus::ClientMetric sample;
        sample.counter.value = sample.gauge.value = *value;
        out.push_back({name, help, type, {sample}});
    };
    std::string stat;
    std::getline(std::ifstream{"/proc/self/stat"}, stat);
    const auto tick_s = 1.0 / static_cast<double>(sysconf(_SC_CLK_TCK));
    const auto user = stat_field(stat, 14);
    const auto system = stat_field(stat, 15);
    if (user && system)
        add("process_cpu_seconds_total", "CPU seconds that this process has used, in user and kernel mode",
            MetricType::Counter, (*user + *system) * tick_s);
    add("process_max_fds", "Soft limit on this process's file descriptors (RLIMIT_NOFILE)", MetricType::Gauge,
        limit_of(RLIMIT_NOFILE));
    add("process_network_receive_bytes_total",
        "Incoming IPv4 bytes of the whole network namespace, including other processes", MetricType::Counter,
        network_counter("InOctets"));
    add("process_network_transmit_bytes_total",
        "Outgoing IPv4 bytes of the whole network namespace, including other processes", MetricType::Counter,
        network_counter("OutOctets"));
    add("process_open_fds", "File descriptors that this process holds", MetricType::Gauge, open_descriptors());
    if (const auto pages = resident_pages())
        add("process_resident_memory_bytes", "Bytes of this process's memory that are in RAM (RSS)",
            MetricType::Gauge, *pages * static_cast<double>(sysconf(_SC_PAGESIZE)));
    if (const auto ticks = stat_field(stat, 22))
        add("process_start_time_seconds", "Unix time at which this process started", MetricType::Gauge,
            boot_time_s() + *ticks * tick_s);
    add("process_virtual_memory_bytes", "Bytes of address space that this process has mapped",
        MetricType::Gauge, stat_field(stat, 23));
    add("process_virtual_memory_max_bytes",
        "Soft limit in bytes on this process's address space (RLIMIT_AS); 2^64 if there is none",
        MetricType::Gauge, limit_of(RLIMIT_AS));
    return out;
}

}  // namespace conductor::metrics
