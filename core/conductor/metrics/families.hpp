// Metric families with at most `series_limit` label sets each, so that label values from outside cannot fill
// the memory or Prometheus. Any thread.
#pragma once

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

namespace conductor::metrics {

using prometheus::Labels;
using Buckets = prometheus::Histogram::BucketBoundaries;

inline constexpr std::size_t series_limit = 512;

/// A number, a bool (0 or 1) or a duration (in seconds).
struct SampleValue {
    template <class T>
        requires std::is_arithmetic_v<T>
    SampleValue(T value) : number{static_cast<double>(value)} {}
    template <class Rep, class Period>
    SampleValue(std::chrono::duration<Rep, Period> time)
        : number{std::chrono::duration<double>{time}.count()} {}
    double number;
};

/// The series of a counter or histogram. Each is created by its first event and never removed. Beyond the
/// limit, all label values are `other`.
template <class Metric>
class Series {
public:
    explicit Series(prometheus::Family<Metric>& family) : family_{family} {}

    template <class... Args>
    Metric& at(const Labels& labels, const Args&... args) {
        const std::lock_guard lock{mutex_};
        if (const auto found = known_.find(labels); found != known_.end()) return *found->second;
        auto bounded = labels;
        if (known_.size() >= series_limit)
            for (auto& label : bounded) label.second = "other";
        auto& metric = known_[bounded];
        if (metric == nullptr) metric = &family_.Add(bounded, args...);
        return *metric;
    }

private:
    prometheus::Family<Metric>& family_;
    std::mutex mutex_;  // two threads may add the same series
    std::map<Labels, Metric*> known_;
};

class Counters {
public:
    Counters(prometheus::Registry& registry, const std::string& name, const std::string& help)
        : series_{prometheus::BuildCounter().Name(name).Help(help).Register(registry)} {}
    /// Adding zero creates the series.
    void add(const Labels& labels = {}, SampleValue amount = 1) { series_.at(labels).Increment(amount.number); }

private:
    Series<prometheus::Counter> series_;
};

class Histograms {
public:
    Histograms(prometheus::Registry& registry, const std::string& name, const std::string& help,
               Buckets buckets)
        : series_{prometheus::BuildHistogram().Name(name).Help(help).Register(registry)},
          buckets_{std::move(buckets)} {}
    void observe(SampleValue value) { observe({}, value); }
    void observe(const Labels& labels, SampleValue value) {
        series_.at(labels, buckets_).Observe(value.number);
    }
    /// Creates the series with all buckets at zero.
    void create(const Labels& labels = {}) { series_.at(labels, buckets_); }

private:
    Series<prometheus::Histogram> series_;
    const Buckets buckets_;
};

/// An empty optional means that the value is unknown. It removes the series.
class Gauges {
public:
    using Values = std::map<Labels, std::optional<SampleValue>>;

    Gauges(prometheus::Registry& registry, const std::string& name, const std::string& help)
        : family_{prometheus::BuildGauge().Name(name).Help(help).Register(registry)} {}

    void set(const std::optional<SampleValue>& value) { set({}, value); }
    void set(const Labels& labels, const std::optional<SampleValue>& value) {
        const std::lock_guard lock{mutex_};
        put(labels, value);
    }
    /// Sets these series and removes all others.
    void replace(Values values) {
        const std::lock_guard lock{mutex_};
        for (const auto& series : known_) values.try_emplace(series.first, std::nullopt);
        for (const auto& [labels, value] : values) put(labels, value);
    }
    /// Removes the series that have this label.
    void remove(const std::string& label, const std::string& value) {
        const std::lock_guard lock{mutex_};
        for (const auto& [labels, series] : std::map{known_})
            if (labels.contains(label) && labels.at(label) == value) put(labels, std::nullopt);
    }

private:
    void put(const Labels& labels, const std::optional<SampleValue>& value) {
        auto series = known_.find(labels);
        if (series == known_.end()) {
            if (!value || known_.size() >= series_limit) return;
            series = known_.emplace(labels, &family_.Add(labels)).first;
        }
        if (value) return series->second->Set(value->number);
        family_.Remove(series->second);
        known_.erase(series);
    }

    prometheus::Family<prometheus::Gauge>& family_;
    std::mutex mutex_;  // a value must not be set while another thread removes its series
    std::map<Labels, prometheus::Gauge*> known_;
};

}  // namespace conductor::metrics
