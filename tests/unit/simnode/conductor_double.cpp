#include "tests/unit/simnode/conductor_double.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/use_future.hpp>
#include <stdexcept>

#include "core/conductor/payload/transcode.hpp"

namespace conductor::simnode::test {

namespace {

RpcPortTraits traits() {
    RpcPortTraits as_conductor;
    as_conductor.cors = true;
    as_conductor.body_limit = std::size_t{64} << 20U;
    return as_conductor;
}

}  // namespace

ConductorDouble::ConductorDouble(Role role) : rpc_port_{net_, 0, traits()} {
    rpc_port_.methods.add<>("conductor_leader", rpc::Access::read(auth::any_role), [role]() -> rpc::Answer {
        return std::string{role == Role::leader ? "true" : "false"};
    });
    rpc_port_.methods.add<json::RawValue>(
        "conductor_commitUnsafePayload", rpc::Access::write(auth::any_role),
        [this](const json::RawValue& envelope) -> rpc::Answer { return commit(envelope.raw); });
    rpc_port_.posts.emplace("/commit-unsafe-payload",
                            [this](std::string_view bytes) { return commit_ssz(bytes); });
    if (const auto opened = rpc_port_.open(); !opened) throw std::runtime_error(opened.error().text);
    url_ = rpc_port_.url();
    thread_ = std::thread{[this] { net_.run(); }};
}

ConductorDouble::~ConductorDouble() {
    boost::asio::co_spawn(net_, rpc_port_.close(), boost::asio::use_future).get();
    work_.reset();
    thread_.join();
}

bool ConductorDouble::accept(const payload::Envelope& block) {
    if (!refusal_.empty()) {
        refused_.push_back(block);
        return false;
    }
    if (committed_.empty() || committed_.back().hash != block.hash) committed_.push_back(block);
    return true;
}

rpc::Answer ConductorDouble::commit(std::string_view envelope_json) {
    const auto block = payload::envelope_from_json(envelope_json);
    if (!block) return rpc::application_error(block.error().message);
    if (!accept(*block)) return rpc::application_error(refusal_);
    return std::string{"null"};
}

http::HttpResponse ConductorDouble::commit_ssz(std::string_view bytes) {
    const auto block = payload::envelope_from_ssz(Bytes::copy_of(byte_view(bytes)));
    if (!block) return http::text_response(500, block.error().text);
    if (!accept(*block)) return http::text_response(500, refusal_);
    return {};
}

void ConductorDouble::refuse_commits(const std::string& text) {
    there([&] { refusal_ = text; });
}

void ConductorDouble::set_fault(const Fault& fault) {
    there([&] { rpc_port_.faults.set(fault); });
}

void ConductorDouble::clear_faults() {
    there([&] { rpc_port_.faults.clear_all(); });
}

std::vector<payload::Envelope> ConductorDouble::committed() {
    return there([&] { return committed_; });
}

std::vector<payload::Envelope> ConductorDouble::refused() {
    return there([&] { return refused_; });
}

std::uint64_t ConductorDouble::calls(const std::string& method) {
    return there([&] {
        const auto found = rpc_port_.calls().find(method);
        return found == rpc_port_.calls().end() ? std::uint64_t{0} : found->second;
    });
}

}  // namespace conductor::simnode::test
