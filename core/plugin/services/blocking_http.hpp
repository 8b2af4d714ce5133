// A blocking HTTP(S) client for plugin threads, built on the asynchronous http::Client. One I/O thread serves
// all requests. A request that is cancelled or times out returns immediately, even if that thread is stuck.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/lib/base/clock.hpp"
#include "core/plugin/services/ports.hpp"

namespace conductor::plugin {

class BlockingHttp final : public PluginHttp {
public:
    static constexpr std::size_t max_under_way = 64;

    /// Fails with an error that names the endpoint if its URL, headers or TLS files are invalid.
    [[nodiscard]] static Result<std::shared_ptr<BlockingHttp>, ErrorText> make(const HttpEndpoints& endpoints);
    /// Why make() would fail with this endpoint; empty if it would not.
    [[nodiscard]] static std::string fault_of(const std::string& name, const HttpEndpoint& endpoint);
    BlockingHttp();
    ~BlockingHttp() override;

    /// Adds or replaces these endpoints, but only checks those of `kept`. Fails like make(), and then changes
    /// nothing.
    [[nodiscard]] Result<void, ErrorText> renew(const HttpEndpoints& endpoints,
                                                const std::set<std::string>& kept = {});

    [[nodiscard]] HttpEndpoints endpoints() const override;
    [[nodiscard]] std::vector<std::string> tokens() const override;
    [[nodiscard]] std::uint64_t renewals() const override;
    Result<HttpReply, HttpError> post(const HttpCall& call) override;
    Result<HttpReply, HttpError> get(const HttpCall& call) override;

private:
    struct Worker;
    Result<HttpReply, HttpError> exchange(std::string_view method, const HttpCall& call);
    std::unique_ptr<Worker> worker_;
};

}  // namespace conductor::plugin
