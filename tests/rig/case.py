"""The base of a test case: a folder, ports, other programs, and the logs that a failure leaves behind."""
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from rig.harness import BIN, LIMIT, SANITIZERS, reserve_port


def save_logs(name, logs):
    """Writes the texts into a folder of the build, and returns it."""
    folder = BIN.parent / "logs" / name
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    for file, text in logs.items():
        (folder / f"{file}.log").write_text(text)
    return folder


class Case(unittest.TestCase):
    def run(self, result):
        self.logs, self._work = {}, None
        earlier = result.failures + result.errors
        super().run(result)
        if tracebacks := [text for test, text in result.failures + result.errors if (test, text) not in earlier]:
            name = f"{type(self).__name__}.{self._testMethodName}"
            # unittest prints them only at its end, which a timeout or a shortened log cuts off.
            print(*tracebacks, *self.last_events(), f"logs: {save_logs(name, self.logs)}", sep="\n", flush=True)
        return result

    @property
    def work(self):
        """A folder that lasts as long as the case."""
        if not self._work:
            self._work = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="conductor-test-")))
            self.addCleanup(setattr, self, "_work", None)
        return self._work

    def port(self):
        return reserve_port(self.enterContext)

    def certificate(self, name, days=90):
        """A PEM file with a key and a self-signed certificate for 127.0.0.1."""
        path = self.work / f"{name}.pem"
        command = f"openssl req -x509 -newkey ed25519 -nodes -keyout - -subj /CN={name} -days {days} -addext subjectAltName=IP:127.0.0.1"
        path.write_bytes(subprocess.run(command.split(), check=True, capture_output=True).stdout)
        return path

    def keep_log(self, name, path):
        """Call it before the file is deleted. The verdict of the case is not known until all cleanups have run."""
        while name in self.logs:
            name += "+"
        if path.exists():
            self.logs[name] = path.read_text(errors="replace")

    def last_events(self):
        return [f"{name}: {line[:300]}" for name, text in self.logs.items()
                for line in re.findall(r"^.*(?:event=|lvl=warn|lvl=error|Sanitizer).*$", text, re.M)[-20:]]


class Program:
    """A process beside the hosts, such as the exporter. It starts at once."""

    def __init__(self, case, name, *command):
        self.output = case.work / f"{name}.log"
        with self.output.open("w") as output:
            self.child = subprocess.Popen(command, env=SANITIZERS, stdout=output, stderr=output)
        case.addCleanup(case.keep_log, name, self.output)
        case.addCleanup(self.child.wait)
        case.addCleanup(self.child.kill)

    def log(self):
        return self.output.read_text(errors="replace")

    def stop(self):
        self.child.terminate()
        return self.child.wait(LIMIT)
