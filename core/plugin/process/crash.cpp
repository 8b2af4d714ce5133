#include "core/plugin/process/crash.hpp"

#include <link.h>
#include <ucontext.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <memory>
#include <mutex>

#include "core/plugin/process/backtrace.hpp"
#include "core/plugin/process/crash_report.hpp"

namespace conductor::plugin {
namespace {

thread_local const CrashLabel* running = nullptr;
thread_local const char* running_call = "";
pid_t watched_process = 0;    // a plugin's fork inherits the handlers, but its end is no crash
constexpr int exit_code = 1;  // the daemon's exit code for a failure

// The address range of one library. Never freed, because the signal handler may read it at any time.
struct CodeRange {
    const CrashLabel* label;
    std::uintptr_t begin{0};
    std::uintptr_t end{0};
    const CodeRange* next{nullptr};
};
std::atomic<const CodeRange*> code_ranges{nullptr};

// The running calls of third-party plugins. Never freed, because an abandoned worker may still be in such a
// call.
struct ThirdPartyCalls {
    std::mutex mutex;
    std::vector<const CrashScope*> scopes;
};
ThirdPartyCalls& third_party_calls() {
    static auto& all = *new ThirdPartyCalls;
    return all;
}

// Callback for dl_iterate_phdr: if `object` contains the address `begin`, stores the object's address range.
int find_object(struct dl_phdr_info* object, std::size_t, void* to) {
    auto& range = *static_cast<CodeRange*>(to);
    std::uintptr_t low = UINTPTR_MAX;
    std::uintptr_t high = 0;
    for (int i = 0; i < object->dlpi_phnum; ++i) {
        const auto& part = object->dlpi_phdr[i];
        if (part.p_type != PT_LOAD) continue;
        low = std::min(low, object->dlpi_addr + part.p_vaddr);
        high = std::max(high, object->dlpi_addr + part.p_vaddr + part.p_memsz);
    }
    if (range.begin < low || range.begin >= high) return 0;
    range.begin = low;
    range.end = high;
    return 1;
}

std::uintptr_t faulting_instruction(const void* context) noexcept {
    const auto& machine = static_cast<const ucontext_t*>(context)->uc_mcontext;
#if defined(__x86_64__)
    return static_cast<std::uintptr_t>(machine.gregs[REG_RIP]);
#else
    return static_cast<std::uintptr_t>(machine.pc);
#endif
}

const CrashLabel* owner_of(std::uintptr_t address) noexcept {
    for (const auto* range = code_ranges.load(); range != nullptr; range = range->next)
        if (address >= range->begin && address < range->end) return range->label;
    return nullptr;
}

const char* name_of(int number) noexcept {
    switch (number) {
        case SIGSEGV:
            return "segmentation fault";
        case SIGBUS:
            return "bus error";
        case SIGFPE:
            return "arithmetic fault";
        case SIGILL:
            return "illegal instruction";
        default:
            return "abort";
    }
}

// A damaged stack makes the backtrace fault. The handler then runs again, and reports the first fault.
void report_fault(int number, const void* context) noexcept {
    constexpr unsigned limit_s = 2;
    thread_local int faults = 0;
    thread_local int first = 0;
    thread_local std::uintptr_t instruction = 0;
    static std::atomic_flag tracing;
    if (++faults == 1) {
        first = number;
        instruction = faulting_instruction(context);
        // The backtrace takes the loader's lock, which another thread may hold for ever.
        std::signal(SIGALRM, SIG_DFL);  // NOLINT: async-signal-safe
        ::alarm(limit_s);
        while (tracing.test_and_set()) ::pause();  // another thread is ending the process
        collect_backtrace(instruction);
    }
    const auto* label = running != nullptr ? running : owner_of(instruction);
    if (faults <= 2)
        write_backtrace(::sigabbrev_np(first), backtrace_text(label != nullptr ? label->library() : ""));
    if (faults <= 3 && label != nullptr)
        write_crash_report(*label, "crashed", running != nullptr ? running_call : "a thread of its own",
                           name_of(first));
    ::alarm(0);
}

// Inside a signal handler: no allocation and no stdio.
void on_fault(int number, siginfo_t*, void* context) noexcept {
    if (::getpid() == watched_process) report_fault(number, context);
    std::signal(number, SIG_DFL);  // NOLINT: async-signal-safe
    ::raise(number);
}

// Runs on the thread that called exit(). The daemon exits only from main(), so a call on any other thread comes
// from a plugin. The exit code that the plugin requested is ignored.
void on_exit() noexcept {
    if (::getpid() != watched_process || (running == nullptr && ::gettid() == ::getpid())) return;
    if (running != nullptr) {
        write_crash_report(*running, "called exit", running_call, "exiting");
    } else {
        write_last_line("conductord: a plugin's thread called exit: exiting\n");
    }
    ::_exit(exit_code);
}

}  // namespace

CrashLabel::CrashLabel(std::string_view instance, std::string_view id, std::string_view library, bool bundled)
    : id_{id}, library_{library}, bundled_{bundled} {
    line_ = "conductord: plugin \"" + std::string(instance) + "\" (" + std::string(id) + ", " +
            std::string(library) + ") ";
}

CrashScope::CrashScope(const CrashLabel& label, const char* call_name) noexcept
    : label_{label}, call_name_{call_name}, label_before_{running}, call_before_{running_call} {
    running = &label;
    running_call = call_name;
    if (label.bundled()) return;
    const std::scoped_lock lock{third_party_calls().mutex};
    third_party_calls().scopes.push_back(this);
}

CrashScope::~CrashScope() {
    running = label_before_;
    running_call = call_before_;
    if (label_.bundled()) return;
    const std::scoped_lock lock{third_party_calls().mutex};
    std::erase(third_party_calls().scopes, this);
}

std::pair<const CrashLabel*, const char*> CrashScope::suspect(const CrashLabel& label, const char* call_name) {
    if (!label.bundled()) return {&label, call_name};
    const std::scoped_lock lock{third_party_calls().mutex};
    const auto& inside = third_party_calls().scopes;
    if (inside.empty()) return {&label, call_name};
    return {&inside.back()->label_, inside.back()->call_name_};
}

void register_library_code(const CrashLabel& label, const void* inside) {
    auto* range = new CodeRange{&label, reinterpret_cast<std::uintptr_t>(inside)};
    if (::dl_iterate_phdr(&find_object, range) == 0) range->end = range->begin;
    range->next = code_ranges.load();
    while (!code_ranges.compare_exchange_weak(range->next, range)) {
    }
}

Result<void, ErrorText> install_crash_handler(const std::filesystem::path& mark_file) {
    if (auto prepared = prepare_crash_report(mark_file); !prepared) return prepared;
    [[maybe_unused]] static const int once = std::atexit(&on_exit);
    watched_process = ::getpid();
    prepare_backtrace();
    struct sigaction action{};
    action.sa_sigaction = &on_fault;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
    ::sigemptyset(&action.sa_mask);
    for (const int number : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) ::sigaction(number, &action, nullptr);
    return {};
}

void use_alternate_stack() {
    constexpr std::size_t size = std::size_t{64} * 1024;
    thread_local std::unique_ptr<char[]> memory;
    // A sanitizer may have set one up already.
    stack_t current{};
    if (::sigaltstack(nullptr, &current) == 0 && (current.ss_flags & SS_DISABLE) == 0) return;
    memory = std::make_unique<char[]>(size);
    stack_t stack{};
    stack.ss_sp = memory.get();
    stack.ss_size = size;
    ::sigaltstack(&stack, nullptr);
}

CrashMarks CrashMarks::read(const std::filesystem::path& mark_file, std::int64_t now_unix_s) {
    CrashMarks marks;
    marks.now_ = now_unix_s;
    std::ifstream in{mark_file};
    std::string line;
    while (std::getline(in, line)) {
        char* end = nullptr;
        const auto when = std::strtoll(line.c_str(), &end, 10);
        if (end == line.c_str() || *end != ' ') continue;
        if (when > now_unix_s + std::chrono::seconds{window}.count()) continue;
        marks.crashes_[end + 1].push_back(when);
    }
    for (auto& [id, times] : marks.crashes_) std::ranges::sort(times);
    return marks;
}

bool CrashMarks::excluded(std::string_view id, std::int64_t changed_unix_s) const {
    const auto found = crashes_.find(id);
    if (found == crashes_.end() || found->second.size() < 2) return false;
    const auto& times = found->second;
    const auto last = times[times.size() - 1];
    const auto before = times[times.size() - 2];
    const auto limit = std::chrono::seconds{window}.count();
    return before >= changed_unix_s && last - before <= limit && now_ - last <= limit;
}

}  // namespace conductor::plugin
