"""For tests that write to a member's Raft port by hand."""


def text(value):
    """A string of up to 31 bytes in MessagePack."""
    return bytes([0xA0 | len(value)]) + value.encode()


def place_of(host):
    address, port = host.raft.split(":")
    return address, int(port)
