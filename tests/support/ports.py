"""Ports for processes that have to be told where to listen, as one that comes back at its old address."""
import socket

_held = []


def reserved_port():
    """A port on loopback that the kernel gives to nobody else, as any free port or for a connection, while this program runs.

    It stays bound here without listening: a server that sets SO_REUSEADDR can listen there, and until one does, connections are refused.
    """
    s = socket.socket()
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind(("127.0.0.1", 0))
    _held.append(s)
    return s.getsockname()[1]
