"""Runs a command on a machine that is made busy: busy.py [--spin N] [--flush] [--stop SECONDS] COMMAND…"""
import argparse
import contextlib
import glob
import itertools
import os
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

SPIN = "import os\nparent = os.getppid()\nwhile os.getppid() == parent: pass"


def flush(over):
    with tempfile.TemporaryFile(dir="/var/tmp") as file:
        while not over.is_set():
            os.pwrite(file.fileno(), os.urandom(4 << 20), 0)
            os.fsync(file.fileno())


def family(pid):
    for listing in map(Path, glob.glob(f"/proc/{pid}/task/*/children")):  # Path.glob() fails if the process ends meanwhile
        with contextlib.suppress(OSError):
            for child in map(int, listing.read_text().split()):
                yield child
                yield from family(child)


def is_running_daemon(pid):
    """A daemon that its test has stopped must stay stopped."""
    with contextlib.suppress(OSError):
        name, _, rest = Path(f"/proc/{pid}/stat").read_text().partition(" (")[2].rpartition(") ")
        return name == "conductord" and rest[0] not in "TZ"
    return False


def stop_in_turn(command, seconds, over):
    """Stops only daemons that the command has started, the one that has waited longest first."""
    last_turn = {}
    for turn in itertools.count(1):
        if over.wait(0.2):
            print(f"busy: {len(last_turn)} daemons were stopped for {seconds} s, one after another")
            return
        with contextlib.suppress(OSError, ValueError):
            pid = min(filter(is_running_daemon, family(command.pid)), key=lambda pid: last_turn.get(pid, 0))
            last_turn[pid] = turn
            os.kill(pid, signal.SIGSTOP)
            over.wait(seconds)
            os.kill(pid, signal.SIGCONT)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--spin", type=int, default=0, help="so many processes compute")
    parser.add_argument("--flush", action="store_true", help="a writer keeps flushing 4 MiB")
    parser.add_argument("--stop", type=float, help="one daemon of the command after another gets SIGSTOP for so long")
    parser.add_argument("command", nargs=argparse.REMAINDER)
    options, over = parser.parse_args(), threading.Event()
    with contextlib.ExitStack() as stack:
        for _ in range(options.spin):
            stack.callback(stack.enter_context(subprocess.Popen([sys.executable, "-c", SPIN])).kill)
        command = stack.enter_context(subprocess.Popen(options.command))
        for wanted, thread in ((options.flush, threading.Thread(target=flush, args=(over,))),
                               (options.stop, threading.Thread(target=stop_in_turn, args=(command, options.stop, over)))):
            if wanted:
                thread.start()
                stack.callback(thread.join)
        stack.callback(over.set)
        return command.wait()


if __name__ == "__main__":
    sys.exit(main())
