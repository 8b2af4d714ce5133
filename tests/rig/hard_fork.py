"""Steps that the tests of a hard fork share. After the fork, a simulated node refuses a block that lacks a field."""
from rig.hosts import Host, Hosts, eventually


def height(host: Host) -> int:
    return int(host.sim("status")["own_head"]["number"])


def schedule_fork(hosts: Hosts, kind: str = "fields", blocks_ahead: int = 4) -> int:
    """Returns the number of the fork's first block."""
    first = max(map(height, hosts.with_nodes())) + blocks_ahead
    for host in hosts.with_nodes():
        host.sim("hardFork", first, kind)
    return first


def pass_fork(hosts: Hosts, kind: str = "fields") -> None:
    first = schedule_fork(hosts, kind)
    eventually(lambda: min(map(height, hosts.with_nodes())) > first + 4)


def withhold_blocks(hosts: Hosts) -> Host:
    """Returns the leader, once it has stalled behind stored blocks that no other node has."""
    leader, *standbys = hosts.roles()
    hosts.cut_gossip(leader)
    for host in standbys:
        host.call("conductor_pause")  # or it would feed its node
    eventually(lambda: height(leader) > max(map(height, standbys)) + 2)
    leader.sim("stall", True)
    eventually(lambda: all(host.call("conductor_status")["storedHead"]["number"] == height(leader) for host in standbys))
    return leader
