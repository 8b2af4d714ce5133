#include "core/plugin/process/ordinary_signals.hpp"

#include <unistd.h>

#include <algorithm>
#include <csignal>

namespace conductor::plugin {

void use_ordinary_signals(std::initializer_list<int> outlived) {
    static pid_t own = 0;
    own = ::getpid();
    struct sigaction action{};
    action.sa_flags = SA_RESTART | SA_ONSTACK;  // the runtime of Go demands the second of every handler
    action.sa_handler = [](int number) {
        if (::getpid() == own) return;
        ::signal(number, SIG_DFL);  // in a fork
        ::raise(number);
    };
    for (int number = 1; number < NSIG; ++number) {
        struct sigaction inherited{};
        ::sigaction(number, nullptr, &inherited);
        if (inherited.sa_handler == SIG_IGN || std::ranges::count(outlived, number) != 0)
            ::sigaction(number, &action, nullptr);
    }
    sigset_t none;
    ::sigemptyset(&none);
    ::sigprocmask(SIG_SETMASK, &none, nullptr);
}

}  // namespace conductor::plugin
