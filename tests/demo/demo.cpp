// `./dev demo`: shows conductord in four parts with real processes, and prints each step with its time. Exits
// with 1 if a step fails. Leaves no process or file behind.
#include <cstdio>
#include <exception>
#include <map>
#include <string>

#include "tests/demo/parts.hpp"
#include "tests/demo/steps.hpp"

int main(int argc, char** argv) {
    using namespace conductor::demo;
    std::map<std::string, std::string> flags;
    for (int i = 1; i + 1 < argc; i += 2) flags[argv[i]] = argv[i + 1];
    if (flags["--daemon"].empty() || flags["--simnode"].empty() || flags["--blocks"].empty()) {
        std::fprintf(stderr, "usage: demo --daemon PATH --simnode PATH --blocks DIRECTORY\n");
        return 2;
    }
    end_on_signals();
    title(
        "conductord keeps a rollup's sequencer available. It stores each block before the node may publish "
        "it,\nchecks the node's health, and starts and stops it. This demo runs real processes in real time.");
    try {
        sequencing_part(flags["--daemon"], flags["--simnode"]);
        recorded_part(flags["--daemon"], flags["--blocks"]);
        cluster_part(flags["--daemon"], flags["--simnode"]);
        flashblocks_part(flags["--daemon"], flags["--simnode"]);
    } catch (const Failed& failed) {
        title("FAILED: " + failed.why);
        return 1;
    } catch (const std::exception& error) {
        title(std::string{"FAILED: "} + error.what());
        return 1;
    }
    title(
        "Done: the chain continued after each failure, no acknowledged block was lost, and all processes have "
        "ended.");
    return 0;
}
