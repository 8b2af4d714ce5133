// The entry point of conductord: prepares the process, loads the configuration and runs the daemon.
#include <fcntl.h>
#include <malloc.h>
#include <openssl/crypto.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <memory>

#include "core/config/load.hpp"
#include "core/daemon/daemon.hpp"
#include "core/daemon/startup/bound_folder.hpp"
#include "core/daemon/startup/host_checks.hpp"
#include "core/lib/base/text.hpp"
#include "core/lib/resources/resources.hpp"
#include "core/lib/runtime/logging.hpp"
#include "core/plugin/isolation/child_main.hpp"
#include "core/plugin/isolation/private_libraries.hpp"
#include "core/plugin/isolation/process.hpp"
#include "core/plugin/profiles/profile_plugins.hpp"

#ifndef CONDUCTOR_VERSION
#error "CONDUCTOR_VERSION comes from the build"
#endif

namespace {

using namespace conductor;

/// On x86 the JSON parser uses SSE4.2. Without it the process would die of SIGILL.
bool processor_suffices() {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("sse4.2") == 0) {
        std::fputs("conductord: this processor lacks SSE4.2, which conductord needs\n", stderr);
        return false;
    }
#endif
    return true;
}

/// By default OpenSSL frees its tables at exit. Threads that may block on a disk are never joined, and could
/// still use these tables. Only the first call to OpenSSL can turn that off.
void keep_openssl_at_exit() {
    ::OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

/// Once a process has threads, each growth of its descriptor table blocks the caller for 10 to 20 ms.
void grow_descriptor_table() {
    const int high = ::fcntl(STDERR_FILENO, F_DUPFD, 1023);
    if (high >= 0) ::close(high);
}

/// By default glibc would come to keep freed buffers of up to 32 MiB for each thread, beyond the totals of the
/// RPC port. A block of 10 MB stays below these sizes, so its memory is still reused without page faults.
void return_large_buffers() {
    ::mallopt(M_MMAP_THRESHOLD, 12 << 20);
    ::mallopt(M_TRIM_THRESHOLD, 32 << 20);
}

/// op-conductor ignores these signals, and log rotation scripts send some of them. They must not end a leader.
void ignore_unused_signals() {
    for (const int number : {SIGUSR1, SIGUSR2, SIGALRM, SIGVTALRM, SIGIO, SIGPWR, SIGXCPU, SIGXFSZ})
        ::signal(number, SIG_IGN);
}

/// Empty if a provider fails, so that --help works in a broken installation.
std::vector<std::string> known_networks(const plugin::NetworkProviders& providers) {
    std::vector<std::string> names;
    if (const auto known = plugin::network_names(providers.all()))
        for (const auto& [name, provider] : *known) names.push_back(name);
    return names;
}

/// The functions share the providers with those of a reload. Only one thread reads the configuration at a time.
void add_networks(config::Dependencies& deps) {
    const auto providers = std::make_shared<plugin::NetworkProviders>();
    deps.choose_providers = [providers](const config::Resolved& values, const config::PluginTables& tables,
                                        bool starts) {
        return providers->choose(plugin::Registry{plugin::registry_settings(values)}, values, tables,
                                 values.text("network"), starts);
    };
    deps.profile = [providers](const std::string& name) {
        return plugin::read_network(name, providers->all());
    };
    deps.unknown_network = [providers](const std::string& name) {
        const auto texts = plugin::profile_texts(name, providers->all());
        return texts && texts->empty();
    };
    deps.networks = [providers] { return known_networks(*providers); };
}

/// False if a script has started the daemon as its child. An old systemd does not tell.
bool is_main_process() {
    const char* started = std::getenv("SYSTEMD_EXEC_PID");
    return started == nullptr || started == std::to_string(::getpid());
}

/// For a reload: reads the files again, with the arguments and variables of the start.
Result<daemon::ReloadedConfig, daemon::Problems> read_again(const std::vector<std::string>& arguments,
                                                            const config::Dependencies& deps,
                                                            const daemon::BoundFolder& folder) {
    if (auto problem = folder.problem(); !problem.empty()) return daemon::Problems{std::move(problem)};
    auto loaded = config::load(arguments, deps);
    for (const auto& line : loaded.lines)
        if (line.level == logging::Level::warn) logging::global().log(line);
    if (auto* settings = std::get_if<config::Settings>(&loaded.outcome))
        return daemon::ReloadedConfig{std::move(*settings), std::move(loaded.effective)};
    if (loaded.problems.empty()) loaded.problems.emplace_back("the arguments do not start a daemon");
    return loaded.problems;
}

}  // namespace

int main(int argc, char** argv) {
    if (!processor_suffices()) return daemon::exit_failed;
    ::signal(SIGPIPE, SIG_IGN);  // a write to a closed socket returns an error instead
    ::signal(SIGHUP, SIG_IGN);   // until the daemon installs its reload handler
    ignore_unused_signals();

    keep_openssl_at_exit();
    if (argc >= 2 && argv[0] == plugin::isolation::child_name)
        plugin::isolation::run_child({argv, argv + argc});
    // With the usual 1024, idle clients could use them up, and the next log segment could not be opened.
    allow_more_descriptors();
    grow_descriptor_table();
    return_large_buffers();
    plugin::isolation::hold_private_libraries();

    auto service_socket = daemon::ServiceSocket::from_environment();
    config::Dependencies deps;
    deps.environment = config::process_environment();
    deps.files = config::disk_files();
    add_networks(deps);
    deps.version = CONDUCTOR_VERSION;
    deps.output_is_terminal = ::isatty(STDOUT_FILENO) == 1;
    std::vector<std::string> arguments{argv + 1, argv + argc};
    const char* service_check = std::getenv(config::service_check_variable);
    if (service_check != nullptr) arguments.insert(arguments.begin(), "--check-config");
    auto loaded = config::load(arguments, deps);

    logging::configure(
        {loaded.log.level, loaded.log.format, loaded.log.color, loaded.log.pid, logging::stdout_is_journal()});
    if (auto* exit = std::get_if<config::Exit>(&loaded.outcome)) {
        if (loaded.checked)
            *exit = config::check_result(daemon::startup_problems(*loaded.checked, service_check != nullptr));
        std::fputs(exit->output.c_str(), stdout);
        if (service_check != nullptr)
            std::printf("%s %d %s %s\n", service_check, loaded.checked ? exit->code : 1,
                        is_main_process() ? "main" : "child",
                        loaded.checked ? loaded.checked->raft.storage_dir.c_str() : "");
        std::fflush(stdout);
        for (const auto& line : loaded.lines) logging::global().log(line);
        if (exit->crit) logging::global().log(*exit->crit);
        std::fflush(nullptr);
        if (loaded.checked)
            ::_exit(exit->code);  // a plugin that hung while loading still holds the loader's lock
        return exit->code;
    }
    for (const auto& line : loaded.lines) logging::global().log(line);
    auto& settings = std::get<config::Settings>(loaded.outcome);
    if (const auto problems = daemon::listen_problems(settings.values); !problems.empty()) {
        logging::crit("Application failed", {{"message", "failed to setup: " + text::join(problems, "; ")}});
        return daemon::exit_failed;
    }
    auto read = [arguments, deps, folder = daemon::BoundFolder{settings.values.text("config")}] {
        return read_again(arguments, deps, folder);
    };
    daemon::Daemon conductord{std::move(settings),
                              CONDUCTOR_VERSION,
                              {std::move(service_socket), std::move(read), std::move(loaded.effective)}};
    return conductord.run();
}
