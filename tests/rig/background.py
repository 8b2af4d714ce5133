"""conductorctl as a process that runs beside the test, or that dies between two steps.

`launch(line, stdout=…, stderr=…)` starts the tool and returns its Popen.
"""
import ctypes
import fcntl
import os
import select
import subprocess
import tempfile
from pathlib import Path

from rig.harness import until

LONGEST_COMMAND = 200  # seconds; ends a hang
PAGE = 4096
libc = ctypes.CDLL(None, use_errno=True)


class Background:
    def __init__(self, launch, line: str):
        self.line = line
        self.files = [tempfile.TemporaryFile("w+") for _ in range(2)]
        self.process = launch(line, stdout=self.files[0], stderr=self.files[1])

    def kill(self) -> subprocess.CompletedProcess:
        self.process.kill()
        return self.result(None)

    def result(self, code: int | None = 0) -> subprocess.CompletedProcess:
        """Waits for the end and checks the exit code, unless `code` is None. Call it once."""
        self.process.wait(LONGEST_COMMAND)
        texts = []
        for file in self.files:
            with file:
                file.seek(0)
                texts.append(file.read())
        done = subprocess.CompletedProcess(self.line, self.process.returncode, *texts)
        done.text = "".join(texts)
        if code is not None and done.returncode != code:
            raise AssertionError(f"conductorctl {self.line}: exit code {done.returncode}, expected {code}\n{done.text}")
        return done


def kill_after_step(launch, line: str, steps: int) -> bool:
    """Returns False if the tool ended without beginning that step. Step 0 is the plan.

    The tool prints a line before each step. Its output is a pipe that holds one write. If the line of the last wanted
    step stays in the pipe, the tool blocks at its next line, so it cannot begin another step however late the signal
    comes. A step that waits for more than 3 s prints a line too, and is killed there.
    """
    marker = f"[{steps}/".encode() if steps else b"\nPlan:\n"
    pipes = output, tool_end, copy, copy_end = (*os.pipe2(os.O_DIRECT | os.O_CLOEXEC), *os.pipe())
    fcntl.fcntl(output, fcntl.F_SETPIPE_SZ, PAGE)
    process = launch(line, stdout=tool_end, stderr=subprocess.DEVNULL)

    def step_has_begun() -> bool:
        while select.select([output], [], [], 0)[0]:
            size = libc.tee(output, copy_end, PAGE, 0)  # looks at the write without taking it
            assert size > 0, os.strerror(ctypes.get_errno())
            if marker in os.read(copy, size):
                return True
            os.read(output, PAGE)
        return False

    try:
        until(lambda: process.poll() is not None or step_has_begun(), LONGEST_COMMAND)
        until(lambda: process.poll() is not None or "pipe_write" in Path(f"/proc/{process.pid}/wchan").read_text(), LONGEST_COMMAND)
        return process.poll() is None
    finally:
        process.kill()
        process.wait()
        for descriptor in pipes:
            os.close(descriptor)
