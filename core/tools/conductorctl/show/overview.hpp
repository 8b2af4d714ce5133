// `status` for a cluster file of several networks: one line for each chain.
#pragma once

#include <list>
#include <optional>
#include <sstream>
#include <string>

#include "core/tools/conductorctl/cluster/session.hpp"

namespace conductor::conductorctl {

class Overview {
public:
    struct Outcome {
        std::string text;
        int code;  ///< that of the worst chain
    };

    /// Empty if the command line selects one chain.
    [[nodiscard]] static std::optional<Overview> of_several_networks(const Context& context);

    /// Asks each chain on a thread of its own, so that a frozen one delays no other.
    [[nodiscard]] Outcome survey();

private:
    struct Chain {
        Chain(const Context& all, std::string network);
        void refresh();
        [[nodiscard]] int code() const;
        [[nodiscard]] json::Object json() const;
        void add_row(Table& table) const;

        std::string name;
        std::ostringstream unprinted;  ///< the threads share no stream
        Context context;
        std::optional<Session> session;
        std::optional<CommandError> error;  ///< a mistake in one network hides no other
    };

    explicit Overview(const Context& context) : context_{&context} {}

    const Context* context_;
    std::list<Chain> chains_;
};

}  // namespace conductor::conductorctl
