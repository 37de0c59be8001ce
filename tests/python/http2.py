"""Just enough HTTP/2 to misbehave: frames as bytes, and a connection that reads them."""

import socket
import struct

from server import WAIT_S

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION = 0, 1, 3, 4, 6, 7, 8, 9
END_STREAM, END_HEADERS = 1, 4
REFUSED_STREAM, CANCEL, ENHANCE_YOUR_CALM = 7, 8, 11


def frame(kind, flags=0, stream=0, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS)


def literal(text):
    """An HPACK string of fewer than 127 bytes."""
    return bytes([len(text)]) + text.encode()


def header_block(path, **more):
    fields = {":method": "POST", ":scheme": "http", ":authority": "localhost", ":path": path}
    fields |= {"content-type": "application/grpc", **more}
    return b"".join(b"\0" + literal(name) + literal(value) for name, value in fields.items())


def headers(stream, path, **more):
    return frame(HEADERS, END_HEADERS, stream, header_block(path, **more))


def message(stream, body, flags=END_STREAM):
    return frame(DATA, flags, stream, struct.pack(">BI", 0, len(body)) + body)


def reset(stream):
    return frame(RST_STREAM, 0, stream, struct.pack(">I", CANCEL))


class Connection:
    """It never renews a window, so the server can send 64 KiB of responses."""

    def __init__(self, port, preface=PREFACE):
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_S)
        self.input = self.socket.makefile("rb")
        self.send(preface)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def send(self, *frames):
        self.socket.sendall(b"".join(frames))

    def expect(self, kind):
        """Returns the stream and the payload of the next frame of this kind."""
        while header := self.input.read(9):
            payload = self.input.read(int.from_bytes(header[:3], "big"))
            if header[3] == kind:
                return int.from_bytes(header[5:], "big"), payload
        raise AssertionError(f"the connection ended without a frame of type {kind}")

    def goaway(self):
        """Returns the error code and the reason, once the server has closed the connection."""
        payload = self.expect(GOAWAY)[1]
        self.input.read()
        return int.from_bytes(payload[4:8], "big"), payload[8:].decode()
