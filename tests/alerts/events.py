"""What the members export during each event, and which alerts are right. Each event begins at FAULT_S and is repaired at REPAIR_S."""
import dataclasses
import math
from collections.abc import Callable

BLOCK_S = 2
FAULT_S, REPAIR_S, END_S = 200, 500, 720
SURVEY_S, STREAK_S, CALM_S = 6, 4, 7  # the longest waits until a diagnosis has a problem, an alarm begins, and an alarm ends
MEMBERS = "abc"

Page = dict[tuple[str, tuple[tuple[str, str], ...]], float]  # by name and labels


@dataclasses.dataclass(frozen=True)
class Problem:
    code: str
    since: int
    until: int = REPAIR_S
    member: str = ""
    severity: str = "critical"
    halt: str = ""


def page(member: str, now: int, leader: str | None = "a", since: int = -1000, last_block: float = math.inf, problems: tuple[Problem, ...] = (),
         active: bool | None = None, drained: str = "") -> Page:
    """`since` is when this member's sequencer has started, if it is active."""
    values: Page = {}

    def put(name: str, value: float, **labels: str) -> None:
        values[f"op_conductor_{name}", tuple(labels.items())] = value
    newest = int(min(now, last_block)) // BLOCK_S
    active = member == leader if active is None else active
    for name, value in {"up": 1, "leader": member == leader, "active": active, "active_seconds": active * max(now - since - SURVEY_S, 0),
                        "raft_term": 2000 + since, "unsafe_head_age_seconds": now - newest * BLOCK_S,
                        "spare_voters": -1 if not leader else 0 if any(one.since + SURVEY_S <= now < one.until for one in problems) else 1}.items():
        put(name, int(value))
    put("member_info", 1, member=f"seq-{member}", network="our-chain")
    put("diagnosis", 1, state="complete" if leader else "partial")
    for source in ("raft", "node"):
        put("unsafe_head_number", 150_000_000 + newest, source=source)
    for limit, share in (("0.01", 0), ("0.02", 1), ("+Inf", 1)):
        put("commit_duration_seconds_bucket", share * active * (newest - since // BLOCK_S), le=limit)
    if member == leader:
        put("raft_peer_next_index", 1, peer="another")
    elif leader:
        put("raft_last_contact_seconds", 0, peer=f"seq-{leader}")
    if drained:
        put("maintenance", 1, member=f"seq-{drained}")
    for one in problems:
        labels, found = {"code": one.code, "severity": one.severity, "member": one.member and f"seq-{one.member}"}, one.since + SURVEY_S
        if found <= now < one.until:
            put("problem", 1, **labels)
        if found + STREAK_S <= min(now, one.until) and now < one.until + CALM_S and (one.member != drained or not drained):
            put("alarm", min(now, one.until) - found, **labels, halt=one.halt)
    return values


def lasts(now: int) -> bool:
    return FAULT_S <= now < REPAIR_S


def halted_at(now: int) -> float:
    return FAULT_S if lasts(now) else math.inf


def missing(member: str, until: int = REPAIR_S) -> tuple[Problem, ...]:
    return (Problem("unreachable", FAULT_S, until, member, "warning"),)


LEADERLESS = (Problem("no_quorum", FAULT_S + 2, halt="no_leader"),)
STALLED = (Problem("chain_stalled", FAULT_S + 4 * BLOCK_S, member="a", halt="no_sequencer"),)


def transfers(member: str, now: int) -> Page:
    """Back and forth, so that two members can look active in two scrapes each."""
    turn = min(max((now - FAULT_S) // 20 + 1, 0), 6)
    return page(member, now, "ab"[turn % 2], FAULT_S + 20 * (turn - 1) if turn else -1000)


def rolling_restart(member: str, now: int) -> Page:
    """Each host is down for 15 s, and each can miss a scrape within the same minute."""
    began = FAULT_S + 20 * MEMBERS.index(member)
    leader, since = ("a", -1000) if now < FAULT_S else ("c", FAULT_S) if now < FAULT_S + 40 else ("a", FAULT_S + 40)
    others = tuple(Problem("unreachable", FAULT_S + 20 * n, FAULT_S + 20 * n + 15, other, "warning") for n, other in enumerate(MEMBERS) if other != member)
    return {} if began <= now < began + 15 else page(member, now, leader, since, problems=others)


def drain(member: str, now: int) -> Page:
    return {} if member == "c" and lasts(now) else page(member, now, problems=missing("c"), drained="c" * (FAULT_S - 10 <= now < REPAIR_S + 10))


def dead_leader(member: str, now: int) -> Page:
    if now < FAULT_S:
        return page(member, now)
    if member == "a" and lasts(now):
        return {}
    return page(member, now, None) if now < FAULT_S + SURVEY_S else page(member, now, "b", FAULT_S + 3, problems=missing("a") * (member != "a"))


def isolated_leader(member: str, now: int) -> Page:
    if member == "a" and now >= FAULT_S:
        return page(member, now, *((None,) if lasts(now) else ("b", FAULT_S + 3)), last_block=halted_at(now), problems=LEADERLESS)
    return dead_leader(member, now)


def lost_majority(member: str, now: int) -> Page:
    if member != "c" and FAULT_S <= now < REPAIR_S - 3:
        return {}
    return page(member, now, None if lasts(now) else "a", last_block=halted_at(now), problems=LEADERLESS * (member == "c"))


def stall(member: str, now: int) -> Page:
    return page(member, now, last_block=halted_at(now), problems=STALLED)


def crash_loop(member: str, now: int) -> Page:
    """Every member lives for 3 of 7 s, which is too short for an alarm. At first its log is only at its snapshot."""
    age = (now + 2 * MEMBERS.index(member)) % 7
    if not lasts(now):
        return page(member, now)
    values = page(member, now, None, last_block=FAULT_S)
    return {} if age > 2 else values | {("op_conductor_unsafe_head_number", (("source", "raft"),)): 1} if age == 0 else values


def second_sequencer(member: str, now: int) -> Page:
    rival = (Problem("two_sequencers", FAULT_S, member="b"),)
    return page(member, now, since=FAULT_S, problems=rival, active=True) if member == "b" and lasts(now) else page(member, now, problems=rival)


def rival_across_a_partition(member: str, now: int) -> Page:
    if member == "c":
        return page(member, now, None, FAULT_S, problems=LEADERLESS, active=True) if lasts(now) else page(member, now)
    return page(member, now, problems=missing("c"))


def beside_op_conductor(cluster: Callable[[str, int], Page]) -> Callable[[str, int], Page]:
    def pages(member: str, now: int) -> Page:
        found = cluster(member, now)
        return {("op_conductor_up", ()): 1} if member == "a" and found else found
    return pages


def without_alarms(cluster: Callable[[str, int], Page]) -> Callable[[str, int], Page]:
    return lambda member, now: {key: value for key, value in cluster(member, now).items() if key[0] not in ("op_conductor_alarm", "op_conductor_active_seconds")}


def all_dead(member: str, now: int) -> Page:
    return {} if lasts(now) else page(member, now)


@dataclasses.dataclass(frozen=True)
class Event:
    pages: Callable[[str, int], Page]  # an empty page is a failed scrape
    page: tuple[str, ...] = ()  # one of these fires throughout, and no other critical alert ever does
    warnings: tuple[str, ...] = ()  # these fire before the repair, and no others
    hosts_die: bool = False  # and their agents with them
    prometheus_restarts: bool = False
    diagnosed: bool = False  # a member exports the alarm that pages
    flickers: bool = False  # the members answer some scrapes


EVENTS = {
    "sound cluster": Event(page),
    "transfers": Event(transfers),
    "rolling restart": Event(rolling_restart, hosts_die=True),
    "drain": Event(drain, hosts_die=True),
    "dead leader": Event(dead_leader, warnings=("ConductorDown",), hosts_die=True),
    "isolated member": Event(isolated_leader, warnings=("ClusterWarning",)),
    "lost majority": Event(lost_majority, ("NoLeader",), ("ConductorDown",), hosts_die=True, diagnosed=True),
    "halt with a leader": Event(stall, ("NoActiveSequencer",), diagnosed=True),
    "crash loop": Event(crash_loop, ("NoLeader", "UnsafeHeadOld"), flickers=True),
    "second sequencer": Event(second_sequencer, ("TwoActiveSequencers",), diagnosed=True),
    "second sequencer across a partition": Event(rival_across_a_partition, ("TwoActiveSequencers",), ("ClusterWarning",)),
    "all hosts dead": Event(all_dead, ("NoLeader",), ("ConductorDown",), hosts_die=True),
    "restart of Prometheus": Event(page, prometheus_restarts=True),
    "op-conductor leads": Event(beside_op_conductor(page)),
    "op-conductor leads, and halts": Event(beside_op_conductor(stall), ("NoActiveSequencer",), diagnosed=True),
    "op-conductor and another member die": Event(beside_op_conductor(lost_majority), ("NoLeader",), ("ConductorDown",), hosts_die=True, diagnosed=True),
    "not upgraded": Event(without_alarms(transfers), warnings=("ConductorsOutdated",)),
    "not upgraded, and halted": Event(without_alarms(stall), ("UnsafeHeadOld",), ("ConductorsOutdated",)),
    "not upgraded, and dead": Event(without_alarms(all_dead), ("NoLeader",), ("ConductorsOutdated", "ConductorDown"), hosts_die=True),
}
