"""./dev play: three conductors with simulated nodes, and a prompt to break them (docs/building.md#try-it-on-one-machine)."""
import argparse
import cmd
import concurrent.futures
import contextlib
import http.server
import json
import os
import re
import readline
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from faults import Victim
from rig.case import save_logs
from rig.hard_fork import schedule_fork
from rig.harness import ROOT, RpcError, rpc
from rig.hosts import ENVIRONMENT, Host, Hosts, eventually

SUBNET = "127.0.0."
AWAIT_S = 60
# Variables would override a profile, so the playground has its limits in a file that the user can remove.
LIMITS = {"interval": 1, "unsafe-interval": 12, "min-peer-count": 1}
GO_MODULE = "conductord.invalid/conductor"
ENDING_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
HELP = """\
  conductorctl status         or any other command of conductorctl or of the shell
  kill seq-1                  also: freeze, slow; add "node" for its node instead, as in: freeze seq-2 node
                              (a slow conductor runs a fifth of the time; a slow node needs 3 s for a block)
  revive seq-1                ends all faults of that member and its node; "revive all" does so for each
  restart seq-1               as systemctl would; also: restart seq-1 node. In place of an id you can write "leader"
  reorg 3                     L1 drops the origin of the newest 3 blocks
  hardfork                    from the third block on, payloads have two fields that conductord does not know
                              ("hardfork hash" changes only the rule of the hash)
  build synced.cpp            builds the README's health check into plugins/
  cp synced.toml conf.d/      names that check in the configuration
  build l1-age-go             the SDK's check in Go, for l1-age.toml; also l1-age-rust, l1-age.cpp
  reload                      reloads all members
  blocks                      waits for new blocks, and names their producer
  alarms                      waits until the chat has reported the end of every problem
  await [CODE] COMMAND        repeats a command of the shell until it exits with 0 or CODE, for up to a minute
  brief on                    a successful change shows only its steps and its result, until "brief off"
  ledger                      judges whether all published blocks form one chain
Ctrl-C ends the running command. At the prompt it ends the playground, as exit does. Only files that you edited are kept."""
PROMPT = "play> "
TABLES_AND_PLAN = re.compile(r"^Before:\n.*?^(?=\[1/)|^\nAfter:\n.*?^(?=Done:)", re.M | re.S)
at_prompt, script_over = threading.Event(), threading.Event()
open_alarms: set[tuple[str, str]] = set()  # by code and member


class Chat(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        post = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        problems = {(post["code"], member) for member in post["members"] or [""]} if "code" in post else set()
        if sys.stdout.isatty() and at_prompt.is_set():  # the post takes the prompt's line, so the prompt is drawn again
            typed = readline.get_line_buffer()
            typed = "" if typed.endswith("\n") else typed  # libedit still has the previous line
            print(f"\r\x1b[K[chat] {post['text']}\n{PROMPT}{typed}", end="", flush=True)
        elif not script_over.is_set():
            sys.stdout.write(f"\r[chat] {post['text']}\n")
        (open_alarms.update if post["kind"] == "problem_began" else open_alarms.difference_update)(problems)
        self.send_response(200)
        self.end_headers()

    def log_message(self, format: str, *args: object) -> None:
        pass


def block_of(page: str, language: str, beginning: str) -> str:
    """The manual's own example, so that the playground runs what the reader has seen."""
    return re.findall(rf"```{language}\n({re.escape(beginning)}.*?)```", (ROOT / page).read_text(), re.S)[0]


def require_free_ports(port: int) -> None:
    for address in ((f"{SUBNET}{number}", port + offset) for number in (1, 2, 3) for offset in (0, 1)):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(address)
            except OSError as error:
                sys.exit(f"play: cannot use {address[0]}:{address[1]}: {error.strerror}. Choose another port with --port.")


def copy_l1_checks(folder: Path) -> None:
    """The playground has no L1, so they ask the member's engine for its newest block."""
    shutil.copy(ROOT / "sdk/examples/l1_age.cpp", folder / "l1-age.cpp")
    for language, manifest in (("go", "go.mod"), ("rust", "Cargo.toml")):
        project = shutil.copytree(ROOT / "sdk" / language / "examples/l1-age", folder / f"l1-age-{language}")
        text = (f"module l1-age\ngo 1.27\nrequire {GO_MODULE} v0.0.0\nreplace {GO_MODULE} => {json.dumps(str(ROOT / 'sdk/go'))}\n" if language == "go"
                else (project / manifest).read_text().replace('"../.."', json.dumps(str(ROOT / "sdk/rust"))))
        (project / manifest).write_text(text)
    (folder / "l1-age.toml").write_text('[[health]]\nname = "l1-age"\nplugin = "org.example.l1-age-go"   # or -rust, or without a suffix for C++\n'
                                        'options = { l1 = "execution" }   # the playground has no L1\n')


def furnish(hosts: Hosts, chat_url: str) -> dict[str, str]:
    """Writes the configuration that all members share. Returns the variables for the user's commands."""
    folder = hosts.folder
    for name in ("conf.d", "networks.d", "plugins"):
        (folder / name).mkdir()
    config = folder / "conductord.toml"
    config.write_text(f'plugins.trust = "user"\nplugins.directories = {json.dumps([str(folder / "plugins")])}\n'
                      f'[[plugins.profiles]]\nplugin = "io.conductord.profile-files"\noptions.directory = {json.dumps(str(folder / "networks.d"))}\n')
    (folder / "conf.d/limits.toml").write_text("".join(f"healthcheck.{name} = {value}\n" for name, value in LIMITS.items()))
    (folder / "rollup.json").write_text(json.dumps(rpc(hosts[1].node_url, "optimism_rollupConfig"), indent=2))
    (folder / "conf.d/chat.toml").write_text(block_of("docs/plugins.md", "toml", "[endpoints.chat]").replace("https://chat.example.org", chat_url))
    (folder / "synced.cpp").write_text(block_of("README.md", "cpp", "#include"))
    (folder / "synced.toml").write_text(block_of("README.md", "toml", "[[health]]"))
    copy_l1_checks(folder)
    for host in hosts.all:
        host.variables = {name: value for name, value in host.variables.items() if "HEALTHCHECK" not in name}
        host.set(CONFIG=str(config))
    variables = {"PATH": ENVIRONMENT["PATH"], "OP_CONDUCTOR_CONFIG": str(config), "CONDUCTORCTL_ENV_FILE": str(hosts[1].env_file)}
    (folder / "env").write_text("".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items()))
    return variables


def user_files(hosts: Hosts) -> dict[Path, bytes]:
    """The contents of the folder, without what the members and the compilers write."""
    members = {host.folder for host in hosts.all}
    return {file.relative_to(hosts.folder): file.read_bytes() for file in hosts.folder.rglob("*")
            if file.is_file() and members.isdisjoint(file.parents) and "target" not in file.relative_to(hosts.folder).parts
            and file.parent != hosts.folder / "plugins" and file != hosts.ledger.path and file.name != "Cargo.lock"}


@contextlib.contextmanager
def keeping_edits(hosts: Hosts) -> Iterator[None]:
    """Copies the files that the user has added or changed out of the folder, which is deleted at the end."""
    given = set(user_files(hosts).values())
    try:
        yield
    finally:
        if edited := {name: content for name, content in user_files(hosts).items() if content not in given}:
            kept = Path(tempfile.mkdtemp(prefix="conductord-play-"))
            for name, content in edited.items():
                (kept / name).parent.mkdir(parents=True, exist_ok=True)
                (kept / name).write_bytes(content)
            print(f"\nYour edited files are in {kept}")


class Prompt(cmd.Cmd):
    prompt = PROMPT

    def __init__(self, hosts: Hosts, variables: dict[str, str]) -> None:
        super().__init__()
        self.hosts = hosts
        # The variables of a real cluster must not direct these commands to it.
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith(("OP_", "CONDUCTORCTL_"))} | variables
        self.victims = {host.id: Victim(host) for host in hosts.all}
        self.failed = False
        self.forked = False
        self.brief = False
        self.hidden = False

    def preloop(self) -> None:
        at_prompt.set()

    def onecmd(self, line: str) -> bool:
        at_prompt.clear()
        self.failed = False
        try:
            return bool(line.strip() and super().onecmd(line))
        except (OSError, RpcError, AssertionError, ValueError) as error:
            print(f"play: {last_line(error)}")
            self.failed = True
            return False
        finally:
            at_prompt.set()

    def shell(self, line: str, output: int | None = None) -> subprocess.CompletedProcess[str]:
        # Ctrl-C reaches the command as well. At a prompt it is meant for the command alone. SIG_IGN would be inherited.
        signal.signal(signal.SIGINT, (lambda *_: None) if self.use_rawinput else end)
        done = subprocess.run(["bash", "-o", "pipefail", "-c", line], cwd=self.hosts.folder, env=self.environment, check=False, text=True,
                              stdin=None if self.use_rawinput and sys.stdin.isatty() else subprocess.DEVNULL, stdout=output, stderr=output and subprocess.STDOUT)
        signal.signal(signal.SIGINT, end)
        return done

    def default(self, line: str) -> None:
        abridged = self.brief and "--yes" in line.split()  # otherwise the user must see the plan to confirm it
        done = self.shell(line, subprocess.PIPE if abridged else None)
        self.failed |= done.returncode != 0
        if abridged:
            print(done.stdout if done.returncode else TABLES_AND_PLAN.sub("", done.stdout), end="")

    def do_brief(self, words: str) -> None:
        if words not in ("on", "off"):
            raise ValueError('write "brief on" or "brief off".')
        self.brief = words == "on"

    def play(self, script: Path) -> bool:
        """Types each line that is no comment, and stops at the first one that fails. The ledger has the last word.

        The reader sees neither `await` nor a line that begins with @, unless that line fails.
        """
        self.use_rawinput = False
        for line in script.read_text().splitlines():
            if not line.strip() or line.startswith("#"):
                print(line)
                continue
            self.hidden = line.startswith("@")
            if not self.hidden:
                print(PROMPT + re.sub(r"^await (\d+ )?", "", line))
            if self.onecmd(line.removeprefix("@")) or self.failed:
                if self.hidden:
                    print(PROMPT + line[1:])
                break
        script_over.set()
        completed = not self.failed
        if not completed:
            print("play: the script ends here, because this command has failed.")
        self.onecmd("ledger")
        return completed and not self.failed

    def target(self, words: str) -> tuple[Victim, bool]:
        member, *rest = words.split() or [""]
        if member == "leader":
            member = eventually(self.producer).id
        if member not in self.victims or rest not in ([], ["node"]):
            raise ValueError(f'"{words}" names no member. Use seq-1, seq-2, seq-3 or leader, and add "node" for its node.')
        return self.victims[member], bool(rest)

    def producer(self) -> Host | None:
        blocks = self.hosts.ledger.blocks()
        return self.victims[blocks[-1]["node"]].host if blocks else None

    def do_blocks(self, _: str) -> None:
        count = len(self.hosts.ledger.blocks())
        newest = eventually(lambda: self.hosts.ledger.blocks()[count + 1:])[-1]  # one block may have been on its way
        print(f"{newest['node']} has produced block {newest['number']}.")

    def do_alarms(self, _: str) -> None:
        eventually(lambda: not open_alarms)
        print("No alarm is open.")

    def do_await(self, line: str) -> None:
        first, _, rest = line.partition(" ")
        code, line = (int(first), rest) if first.isdecimal() else (0, line)
        deadline = time.monotonic() + AWAIT_S
        while 0 <= (done := self.shell(line, subprocess.PIPE)).returncode != code and time.monotonic() < deadline:
            time.sleep(0.2)
        self.failed = done.returncode != code
        if self.failed or not self.hidden:
            print(done.stdout, end="")

    def do_ledger(self, _: str) -> None:
        violations = self.hosts.ledger.violations()
        print(*violations, sep="\n", end="\n" if violations else "")
        if violations:
            raise ValueError("the ledger has found a fork or a lost block.")
        print(f"The ledger has seen {len(self.hosts.ledger.blocks())} published blocks, and they form one chain.")

    def do_restart(self, words: str) -> None:
        Victim.restart(*self.target(words))

    def do_kill(self, words: str) -> None:
        Victim.kill(*self.target(words))

    def do_freeze(self, words: str) -> None:
        Victim.freeze(*self.target(words))

    def do_slow(self, words: str) -> None:
        Victim.slow(*self.target(words))

    def do_revive(self, words: str) -> None:
        for victim in self.victims.values() if words == "all" else [self.target(words)[0]]:
            victim.revive()

    def do_reorg(self, words: str) -> None:
        if not re.fullmatch(r"([1-9]\d*)?", words):
            raise ValueError(f'"{words}" is no number of blocks.')
        if not all(victim.node_runs() for victim in self.victims.values()):
            raise ValueError("revive all nodes first, because each has its own copy of the simulated L1.")
        height = min(host.sim("status")["head"]["number"] for host in self.hosts.all)
        first = height + 1 - int(words or 1)
        if first < 2:
            raise ValueError(f"a node has only {height} blocks yet.")
        dropped = rpc(self.hosts[1].engine_url, "eth_getBlockByNumber", hex(first), False)["hash"]
        self.hosts.ledger.drop_by_l1(dropped)
        for host in self.hosts.all:
            host.sim("dropByL1", dropped, "now")

    def do_hardfork(self, words: str) -> None:
        if words not in ("", "hash"):
            raise ValueError(f'"{words}" is no kind of fork. Write "hardfork" or "hardfork hash".')
        if self.forked:
            raise ValueError("this chain has had its hard fork. Start another playground.")
        if not all(victim.node_runs() for victim in self.victims.values()):
            raise ValueError("revive all nodes first, because each must learn of the fork.")
        first = schedule_fork(self.hosts, words or "fields", 3)
        self.forked = True
        print(f"From block {first} on, " + ("the hash follows another rule." if words else "each node refuses a block without blockAccessList and slotNumber."))

    def do_build(self, source: str) -> None:
        path = self.hosts.folder / source
        library = shlex.quote(str(self.hosts.folder / "plugins" / f"{path.stem}.so"))
        for manifest, tool, command in (("go.mod", "go", f"go build -buildmode=c-shared -o {library}"),
                                        ("Cargo.toml", "cargo", f"cargo build --release --target-dir target && cp target/release/*.so {library}")):
            if (path / manifest).is_file():
                if not shutil.which(tool):
                    raise ValueError(f"{source} needs the program {tool}. docs/building.md says how to get it.")
                return self.default(f"cd {shlex.quote(source)} && {command} && echo built {library}")
        if not path.is_file():
            raise ValueError(f'"{source}" is no file. Try: build synced.cpp')
        compiler = shlex.split(os.environ.get("CXX") or "c++")
        if "clang" not in subprocess.run([*compiler, "--version"], capture_output=True, text=True, check=False).stdout:
            compiler.append("-fno-gnu-unique")
        self.default(shlex.join([*compiler, "-std=c++17", "-shared", "-fPIC", "-fvisibility=hidden", f"-I{ROOT}/sdk/include", source,
                                 f"-Wl,-z,now,-z,relro,-z,nodelete,--version-script={ROOT}/sdk/plugin.map", "-o", f"plugins/{path.stem}.so"]) + f" && echo built {library}")

    def do_reload(self, _: str) -> None:
        for member in self.victims:
            self.default(f"conductorctl reload --yes {member} | sed -n 's/^Done/{member}/p'")

    def do_help(self, arg: str) -> None:
        print(HELP)

    def do_exit(self, _: str) -> bool:
        return True

    do_quit = do_exit

    def do_EOF(self, _: str) -> bool:
        if not sys.stdin.isatty():  # it was started in the background
            threading.Event().wait()
        return True


def keep_logs(hosts: Hosts) -> Path:
    return save_logs("play", {host.id: host.log() for host in hosts.all} | {"ledger": hosts.ledger.text()})


def last_line(error: Exception) -> str:
    """A failed start has the daemon's whole log as its text."""
    return str(error).strip().rpartition("\n")[2]


def end(*_: object) -> None:
    for number in ENDING_SIGNALS:  # a second Ctrl-C must not interrupt the cleaning up
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


@contextlib.contextmanager
def noticing_signals() -> Iterator[None]:
    """A signal that comes just before the wait for input, or to another thread, is handled only when that wait is interrupted."""
    signal.signal(signal.SIGALRM, lambda *_: None)
    signal.setitimer(signal.ITIMER_REAL, 1, 1)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def main() -> int:
    parser = argparse.ArgumentParser(prog="./dev play", description=__doc__)
    parser.add_argument("--port", type=int, default=8547, help="of RPC and the status page; Raft takes the next one. 0: any free ports and addresses")
    parser.add_argument("--patient", action="store_true", help="for a busy machine: a member may be silent for 2 s before it is replaced")
    parser.add_argument("--script", type=Path, help="a file of commands. It begins with conductors that are in no cluster yet")
    options = parser.parse_args()
    port = options.port
    if not 0 <= port < 65535:
        parser.error(f"--port: {port} is not between 0 and 65534")
    if options.script and not options.script.is_file():
        parser.error(f"--script: {options.script} is no file")
    if port:
        require_free_ports(port)
    tempfile.tempdir = os.environ.get("TMPDIR", "/var/tmp")  # /tmp may be in memory
    for number in ENDING_SIGNALS:
        signal.signal(number, end)
    Hosts.process_group = 0  # the terminal sends Ctrl-C to its whole process group
    chat = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Chat)
    threading.Thread(target=chat.serve_forever, daemon=True).start()
    with contextlib.closing(Hosts(block_ms=1000, place=port and (SUBNET, port + 1, port), patient=options.patient,
                                  RPC_ENABLE_ADMIN="true", STORAGE_RETAIN_BYTES="16MiB")) as hosts:
        prompt = Prompt(hosts, furnish(hosts, f"http://127.0.0.1:{chat.server_port}"))
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: host.start(), hosts.all))
        if options.script:
            passed = prompt.play(options.script)
            if not passed:
                print(f"logs: {keep_logs(hosts)}")
            return 0 if passed else 1
        hosts[1].ctl("bootstrap")
        print(f"Three conductors run, and {hosts.leader().id} produces a block each second.\n"
              f"Status page: {hosts[3].url}/status (of seq-3; the others are at .1 and .2)\n"
              f"Folder:      {hosts.folder} (in another terminal, source its file env)\n\nTry:\n{HELP}")
        with keeping_edits(hosts), contextlib.suppress(KeyboardInterrupt), noticing_signals():
            prompt.cmdloop()
    print()
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        print()
        sys.exit(130)
    except AssertionError as failure:
        sys.exit(f"play: the cluster does not start: {last_line(failure)}")
