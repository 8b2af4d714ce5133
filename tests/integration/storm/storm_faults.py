"""The faults of a storm. None of them accepts a risk, so the ledger excuses no fork that follows from them."""
import contextlib
import random
import time

from rig.harness import RpcError
from rig.hosts import Host, Hosts, eventually

PATIENCE = "--wait 3s --timeout 700ms"
COMMANDS = (
    "transfer", "transfer --to {id}", "drain {id}", "drain {id}", "undrain {id}", "pause {id}", "resume {id}", "pause --all",
    "resume --all", "sequencer stop", "sequencer start {id}", "sequencer move {id}", "member demote {id}", "member promote {id}",
    "member replace {id} {id} {raft}", "bootstrap", "reset-head", "override off {id}",
)


class Faults:
    """One round. `say` receives a line for each event."""

    def __init__(self, hosts: Hosts, chance: random.Random, say):
        self.hosts, self.chance, self.say = hosts, chance, say
        self.frozen: set[Host] = set()
        # A cluster of three promises to survive one member without its data, and one node on a wrong branch.
        self.once = [self.wipe, self.copy_directory, self.wrong_branch]

    def strike(self) -> None:
        self.chance.choices((self.mixture, self.disaster, self.override_beside_a_live_chain, self.blackout), (5, 3, 1, 1))[0]()

    def end(self) -> None:
        self.say("calm")
        self.hosts.heal()
        for host in self.hosts.all:
            host.sim("clearFaults")
            self.revive(host)

    # Stories

    def mixture(self) -> None:
        self.several(self.chance.randint(3, 6), self.harmless_to_data() + 4 * [self.operate] + [self.lose_blocks, self.lose_data])

    def blackout(self) -> None:
        self.say("all hosts lose power")
        leader = self.hosts.leader()
        for host in self.hosts.all:
            host.kill()
        for host in self.hosts.all:
            self.restart_node(host, active=host is leader or self.chance.random() < 0.2, lost=self.chance.choice((0, 1, 5)))
        for host in self.chance.sample(self.hosts.all, 3):
            self.revive(host)
        time.sleep(self.chance.choice((0, 3, 3)))
        self.several(self.chance.randint(0, 2), self.harmless_to_data())

    def disaster(self) -> None:
        """The others are really down, and later see the override. So nobody runs unseen."""
        survivor = self.any_host()
        others = [host for host in self.hosts.all if host is not survivor]
        self.say(f"all conductors but that of {survivor.id} die")
        for host in others:
            host.kill()
        eventually(lambda: survivor.ctl("status --timeout 700ms", None).returncode == 4)
        line = "override on" + self.chance.choice(("", " --for 10s", " --for 15s"))
        for _ in range(self.chance.randint(1, 2)):
            self.report(survivor, line, survivor.ctl(f"{line} --wait 5s", None))
        for host in others:
            self.revive(host)
        for host in others:
            eventually(lambda host=host: sees_override(host, survivor) or not survivor.call("conductor_leaderOverridden"))
        self.say("the others are back")
        if self.chance.random() < 0.5:
            self.silence(survivor)
        self.several(self.chance.randint(2, 4), self.harmless_to_data() + [self.operate])

    def override_beside_a_live_chain(self) -> None:
        """The node of the member that is cut off still receives blocks, so the tool has evidence."""
        lonely = self.any_host()
        self.say(f"{lonely.id} is cut off, but not its gossip")
        self.hosts.cut(lonely)
        count = len(self.hosts.published())
        eventually(lambda: sum(block["node"] != lonely.id for block in self.hosts.published()[count:]) >= 2)
        self.report(lonely, "override on", lonely.ctl(f"override on {PATIENCE}", None))
        time.sleep(1.5)

    def several(self, count: int, faults: list) -> None:
        for _ in range(count):
            self.chance.choice(faults)(self.any_host())
            time.sleep(self.chance.choice((0, 0.1, 0.5, 1, 2)))

    def harmless_to_data(self) -> list:
        return [self.kill, self.crash, self.restart, self.freeze, self.silence, self.revive, self.revive, self.cut, self.cut,
                self.cut_gossip, self.heal, self.fail_stop, self.restart_node]

    def any_host(self) -> Host:
        """Prefers the sequencer, where a fault matters most."""
        host, prefer = self.chance.choice(self.hosts.all), self.chance.random() < 0.4
        return (self.hosts.active() or [host])[0] if prefer else host

    # Single faults

    def kill(self, host: Host) -> None:
        self.say(f"the conductor of {host.id} dies")
        host.kill()
        self.frozen.discard(host)

    def crash(self, host: Host) -> None:
        self.kill(host)
        self.restart_node(host, active=self.chance.random() < 0.5 and host.sim("status")["active"])

    def restart(self, host: Host) -> None:
        if host.runs() and host not in self.frozen:
            self.say(f"the conductor of {host.id} stops")
            host.stop()
        self.revive(host)

    def freeze(self, host: Host) -> None:
        if host.runs():
            self.say(f"the conductor of {host.id} freezes")
            host.freeze()
            self.frozen.add(host)

    def silence(self, host: Host) -> None:
        """Longer than the others keep a member's status."""
        self.chance.choice((self.kill, self.freeze))(host)
        time.sleep(4)
        self.revive(host)

    def revive(self, host: Host) -> None:
        if host in self.frozen:
            self.say(f"the conductor of {host.id} thaws")
            self.frozen.remove(host)
            host.thaw()
        elif not host.runs():
            assert host.daemon.returncode in (0, -9), f"the conductor of {host.id} has ended with {host.daemon.returncode}"
            self.say(f"the conductor of {host.id} starts")
            host.start()

    def cut(self, host: Host) -> None:
        other = self.chance.choice((None, None, self.hosts.laptop, self.chance.choice([h for h in self.hosts.all if h is not host])))
        ports = self.chance.choice(("all", "all", "raft", "rpc"))
        self.say(f"{host.id} is cut from {name_of(other) if other else 'the others'} (ports: {ports})")
        self.hosts.cut(host, other, ports)

    def cut_gossip(self, host: Host) -> None:
        self.say(f"the gossip of {host.id} is cut")
        self.hosts.cut_gossip(host)

    def heal(self, _: Host) -> None:
        self.say("the network heals")
        self.hosts.heal()

    def fail_stop(self, host: Host) -> None:
        self.say(f"the next stop of {host.id} will fail")
        host.fail_stop()

    def restart_node(self, host: Host, active: bool = False, lost: int = 0) -> None:
        self.say(f"the node of {host.id} restarts" + (", active" if active else "") + (f", {lost} blocks short" if lost else ""))
        host.restart_node(active, lost)

    def lose_blocks(self, host: Host) -> None:
        self.restart_node(host, self.chance.random() < 0.5, self.chance.randint(1, 5))

    def lose_data(self, host: Host) -> None:
        if self.once:
            fault, self.once = self.chance.choice(self.once), []
            fault(host)

    def wipe(self, host: Host) -> None:
        self.kill(host)
        self.say(f"{host.id} loses its directory")
        host.wipe()
        self.revive(host)

    def copy_directory(self, host: Host) -> None:
        source = self.chance.choice([other for other in self.hosts.all if other is not host and other not in self.frozen] or [None])
        if source:
            self.kill(host)
            self.say(f"{host.id} gets the directory of {source.id}, refuses it, and starts empty")
            host.restore_data(source.copy_data())
            host.start(refused=True)
            host.wipe()
            host.start()

    def wrong_branch(self, host: Host) -> None:
        if not host.sim("status")["active"]:
            depth, count = self.chance.randint(2, 3), self.chance.randint(1, 12)
            self.say(f"the node of {host.id} replaces {depth} blocks by {count} of its own")
            host.sim("fork", depth, count)

    # Operators

    def command(self, host: Host) -> tuple:
        machine = self.chance.choice([*self.hosts.all, self.hosts.laptop])
        return machine, self.chance.choice(COMMANDS).format(id=host.id, raft=host.raft)

    def operate(self, host: Host) -> None:
        machine, line = self.command(host)
        manner = self.chance.choice(("once", "twice", "beside another", "killed", "killed and repeated"))
        if manner == "beside another":
            commands = [(machine, line), self.command(self.any_host())]
            runs = [where.spawn(f"{text} {PATIENCE}") for where, text in commands]
            for (where, text), run in zip(commands, runs, strict=True):
                self.report(where, f"{text} (one of two at once)", run.result(None))
            return
        if manner.startswith("killed"):
            steps = self.chance.randint(1, 3)
            killed = machine.kill_after(f"{line} {PATIENCE}", steps)
            self.say(f"{name_of(machine)}$ {line}: " + (f"killed after step {steps}" if killed else f"ended before step {steps}"))
        for _ in range({"killed": 0, "twice": 2}.get(manner, 1)):
            self.report(machine, line, machine.ctl(f"{line} {PATIENCE}", None))

    def report(self, machine, line: str, done) -> None:
        self.say(f"{name_of(machine)}$ {line}: exit {done.returncode} {done.stderr.partition(chr(10))[0]}")
        assert 0 <= done.returncode <= 4, f"conductorctl has crashed:\n{done.text}"


def name_of(machine) -> str:
    return machine.id if isinstance(machine, Host) else "laptop"


def sees_override(host: Host, overridden: Host) -> bool:
    with contextlib.suppress(RpcError):
        return any(peer["id"] == overridden.id and peer["overridden"] for peer in host.call("conductor_peers"))
    return False
