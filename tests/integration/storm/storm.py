"""A seeded storm over three real conductors: rounds of faults and operator commands, each followed by a calm.

In the calm an operator does what the first problem of `status` says. The round passes if `status` then finds no problem,
one sequencer extends the chain, and the ledger accepts every block. A seed fixes the choices, but not the timing.

    tests/run tests/integration/storm/storm.py --seed 7
"""
import argparse
import collections
import json
import random
import shlex
import shutil
import sys
import tempfile
import time
import traceback
from pathlib import Path

from rig.hosts import Host, Hosts, eventually
from storm_faults import Faults

LONGEST_CALM = 120  # seconds
MOST_REPEATS = 3  # of one advice in one calm; more is a circle
SETTLED_BLOCKS = 6  # more than a node loses in a fault, so that no later round can lose a block of an override everywhere


class Storm:
    def __init__(self, seed: int, block_ms: int, node: str = "op-node"):
        self.seed = seed
        self.began = time.monotonic()
        self.hosts = Hosts(3, block_ms, network=True, node=node)

    def say(self, text: str) -> None:
        print(f"{time.strftime('%H:%M:%S', time.gmtime())} {time.monotonic() - self.began:6.1f} s  {text}", flush=True)

    def run(self, rounds: range) -> None:
        """Raises an error at the first failure, and keeps the logs."""
        try:
            self.hosts.bootstrap()
            self.await_blocks()
            for number in rounds:
                self.say(f"== seed {self.seed}, round {number}")
                chance = random.Random(f"{self.seed}/{number}")
                faults = Faults(self.hosts, chance, self.say)
                try:
                    faults.strike()
                    faults.end()
                    self.judge()
                    self.calm(chance)
                finally:
                    self.judge()
        except Exception:
            self.keep_logs()
            raise
        finally:
            self.hosts.close()

    def judge(self) -> None:
        violations = self.hosts.ledger.violations()
        assert not violations, "the chain has forked:\n" + "\n".join(violations[:5])

    def calm(self, chance: random.Random) -> None:
        operator = chance.choice(self.hosts.all)
        # A command may leave a sound cluster of two. Its size is a person's decision, and the next round needs three.
        self.follow_advice(operator, accepted="no_reserve")
        for host in self.hosts.all:
            members = json.loads(operator.ctl("members -o json").stdout)["members"]
            if not any(member["id"] == host.id and member["voter"] for member in members):
                self.say(f"{host.id} is added again")
                operator.ctl(f"member add {host.id} {host.raft}")
                self.follow_advice(operator, accepted="no_reserve")
        self.follow_advice(operator)
        self.await_blocks()

    def await_blocks(self) -> None:
        count = len(self.hosts.published())
        eventually(lambda: len(self.hosts.published()) >= count + SETTLED_BLOCKS)
        eventually(lambda: len(self.hosts.active()) == 1)

    def follow_advice(self, operator: Host, accepted: str = "") -> None:
        """Acts on an advice that two looks in a row have given, as a person is not faster."""
        followed: collections.Counter = collections.Counter()
        previous, good_looks = None, 0
        deadline = time.monotonic() + LONGEST_CALM
        while good_looks < 2:
            problems = json.loads(operator.ctl("status -o json", None).stdout)["problems"]
            problems = [problem for problem in problems if problem["code"] != accepted]
            good_looks = 0 if problems else good_looks + 1
            first = problems and (problems[0]["code"], problems[0]["member"], problems[0]["fix"])
            if problems and first != previous:
                self.say(f"status: {problems[0]['text']} -> {problems[0]['fix']}")
            elif problems and self.act(operator, problems[0]):
                followed[first] += 1
                assert followed[first] <= MOST_REPEATS, f"the advice goes round in a circle: {first}"
                first = None
            previous = first
            assert time.monotonic() < deadline, f"the cluster has not recovered within {LONGEST_CALM} s: {problems}"
            time.sleep(1.5 if problems else 0.5)

    def act(self, operator: Host, problem: dict) -> bool:
        """False if the advice is to wait, or asks for something that the calm has done already."""
        advice = problem["advice"]
        members = [host for host in self.hosts.all if host.id in advice["members"]]
        deed = {"run": None, "finish_maintenance": None, "restart_node": Host.restart_node, "resync_node": self.resync,
                "empty_member": empty}
        if problem["code"] == "vote_held":  # one of two voters has lost its data; the other has every block
            deed["decide"] = join_as_new
        if advice["action"] not in deed:
            return False
        for host in members if deed[advice["action"]] else ():
            self.say(f"advice: {advice['action']} {host.id}")
            deed[advice["action"]](host)
        if line := shlex.join(advice["command"]):
            done = operator.ctl(f"{line} --wait 20s", None)
            self.say(f"advice: {line}: exit {done.returncode} {done.stderr.strip()}")
        return True

    def resync(self, host: Host) -> None:
        """Takes the node back to a block that it shares with the published chain. It fetches the rest itself."""
        chain = {block["number"]: block["hash"] for block in self.hosts.ledger.blocks()}
        shared = head = host.sim("status")["head"]["number"]
        while shared > 0 and host.sim("payload", shared)["executionPayload"]["blockHash"] != chain.get(shared):
            shared -= 1
        host.restart_node(lost=head - shared)

    def keep_logs(self) -> None:
        folder = Path(tempfile.mkdtemp(prefix=f"storm-{self.seed}-"))
        shutil.copy(self.hosts.ledger.path, folder)
        for host in self.hosts.all:
            (folder / f"{host.id}.log").write_text(host.log())
        self.say(f"logs: {folder}")


def empty(host: Host) -> None:
    host.crash()
    host.wipe()
    host.start()


def join_as_new(host: Host) -> None:
    host.stop()
    host.set(RAFT_JOIN="new")
    host.start()
    host.set(RAFT_JOIN="auto")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=0, help="go on with the following seeds for that long")
    parser.add_argument("--rounds", type=int, default=5, help="of each seed")
    parser.add_argument("--first-round", type=int, default=1)
    parser.add_argument("--block-ms", type=int, default=500)
    parser.add_argument("--node", choices=("op-node", "base"), default="op-node")
    options = parser.parse_args()
    seed, passed_seconds, failed = options.seed, 0.0, []
    end = time.monotonic() + 60 * options.minutes
    while seed == options.seed or time.monotonic() < end:
        storm = Storm(seed, options.block_ms, options.node)
        try:
            storm.run(range(options.first_round, options.rounds + 1))
            passed_seconds += time.monotonic() - storm.began
            storm.say(f"seed {seed} has passed")
        except Exception as error:
            traceback.print_exc(file=sys.stdout)
            storm.say(f"seed {seed} has FAILED: {error}")
            failed.append(seed)
        seed += 1
    print(f"{seed - options.seed - len(failed)} seeds passed in {passed_seconds:.0f} s; failed: {failed or 'none'}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
