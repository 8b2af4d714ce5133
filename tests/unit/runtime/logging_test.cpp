#include "core/lib/runtime/logging.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <catch2/catch.hpp>
#include <chrono>
#include <thread>

using namespace conductor::logging;

namespace {

class RecordingSink {
public:
    void operator()(std::string_view line) { lines.emplace_back(line); }
    std::vector<std::string> lines;
};

LogTime epoch() {
    return LogTime{};
}

/// Redirects standard output to a pipe that only take() reads.
class PipedOutput {
public:
    PipedOutput() {
        REQUIRE(::pipe(ends_) == 0);
        ::fcntl(ends_[0], F_SETFL, O_NONBLOCK);
        ::dup2(ends_[1], STDOUT_FILENO);
        ::close(ends_[1]);
    }
    ~PipedOutput() {
        ::dup2(before_, STDOUT_FILENO);
        ::close(before_);
        ::close(ends_[0]);
    }
    PipedOutput(const PipedOutput&) = delete;
    PipedOutput& operator=(const PipedOutput&) = delete;

    /// Drains the pipe.
    std::string take() const {
        std::string all;
        char chunk[4096];
        for (ssize_t got = 0; (got = ::read(ends_[0], chunk, sizeof chunk)) > 0;)
            all.append(chunk, static_cast<std::size_t>(got));
        return all;
    }

private:
    int before_{::dup(STDOUT_FILENO)};
    int ends_[2]{};
};

}  // namespace

TEST_CASE("a line below the level is not written", "[logging]") {
    RecordingSink sink;
    Logger logger{Options{Level::warn, Format::logfmt, false, false}, std::ref(sink), epoch};
    logger.log(Level::info, "quiet");
    CHECK_FALSE(logger.enabled(Level::info));
    logger.log(Level::warn, "loud", {{"n", 1}});
    logger.set_level(Level::debug);
    logger.log(Level::debug, "now too");
    REQUIRE(sink.lines.size() == 2);
    CHECK(sink.lines[0].ends_with("lvl=warn msg=loud n=1\n"));
    CHECK(sink.lines[1].ends_with("lvl=debug msg=\"now too\"\n"));
}

TEST_CASE("lines of several threads stay whole", "[logging]") {
    RecordingSink sink;
    Logger logger{Options{Level::info, Format::logfmt, false, false}, std::ref(sink), epoch};
    const auto log_many = [&](char c) {
        const std::string text(200, c);
        for (int i = 0; i < 200; ++i) logger.log(Level::info, text, {{"k", text}});
    };
    {
        std::thread a{log_many, 'a'};
        std::thread b{log_many, 'b'};
        a.join();
        b.join();
    }
    REQUIRE(sink.lines.size() == 400);
    for (const auto& line : sink.lines) {
        const char c = line[line.find("msg=") + 4];
        const std::string text(200, c);
        REQUIRE(line.ends_with("msg=" + text + " k=" + text + "\n"));
    }
}

TEST_CASE("if the reader hangs, lines are dropped without blocking and the loss is logged later", "[logging]") {
    Logger logger{Options{Level::info, Format::logfmt, false, false}, write_to_stdout, epoch};
    const std::string text(GENERATE(100U, 10'000U), 'x');
    std::string first;
    std::string second;
    std::chrono::steady_clock::duration took{};
    {
        const PipedOutput pipe;
        // After 20 seconds a blocked logger is released, and the test fails.
        std::atomic<bool> done{false};
        std::thread rescuer{[&] {
            for (int i = 0; i < 2000 && !done; ++i) std::this_thread::sleep_for(std::chrono::milliseconds{10});
            while (!done) (void)pipe.take();
        }};
        const auto began = std::chrono::steady_clock::now();
        for (int i = 0; i < 2000; ++i) logger.log(Level::info, text);
        took = std::chrono::steady_clock::now() - began;
        done = true;
        rescuer.join();
        first = pipe.take();
        logger.log(Level::info, "back");
        second = pipe.take();
    }
    CHECK(took < std::chrono::seconds{15});  // a wait of 10 ms per line would take 20 s
    CHECK(first.find("msg=" + text + "\n") != std::string::npos);
    CHECK(second.find("lvl=info msg=back\n") != std::string::npos);
    CHECK(second.find("msg=\"the log was not read, lines are lost\" lines=") != std::string::npos);
    CHECK(second.starts_with(first.ends_with("\n") ? "t=" : "\nt="));
}

TEST_CASE("a DeferredLine is written with its fields", "[logging]") {
    RecordingSink sink;
    Logger logger{Options{Level::info, Format::json, false, false}, std::ref(sink), epoch};
    logger.log(DeferredLine{Level::warn, "Unknown env var", {{"prefix", "OP_CONDUCTOR"}, {"env_var", "OP_X"}}});
    REQUIRE(sink.lines.size() == 1);
    CHECK(sink.lines[0].ends_with(
        R"("lvl":"warn","msg":"Unknown env var","prefix":"OP_CONDUCTOR","env_var":"OP_X"})"
        "\n"));
}

TEST_CASE("a capture collects all lines and restores the logger at its end", "[logging]") {
    const auto* before = &global();
    {
        const Capture capture{Level::info};
        info("stepped down", {{"why", "no quorum"}});
        debug("unheard");
        CHECK(capture.lines().size() == 1);
        CHECK(capture.contains(R"(msg="stepped down" why="no quorum")"));
        CHECK_FALSE(capture.contains("unheard"));
    }
    CHECK(&global() == before);
}

TEST_CASE("a new configuration replaces the process's logger", "[logging]") {
    configure(Options{Level::crit, Format::json, false, false});
    CHECK_FALSE(enabled(Level::error));
    configure(Options{});
    CHECK(enabled(Level::info));
}
