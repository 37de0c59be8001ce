"""An HTTP proxy on loopback that records requests, delays them and injects faults."""

import contextlib
import socket
import socketserver
import struct
import threading
import time

RESPONSES = {
    "slow down": (503, "SlowDown"),
    "internal error": (500, "InternalError"),
    "expired token": (400, "ExpiredToken"),
}
# Besides RESPONSES: "reset" and "stall" do not forward the request; "short body" and "lost response" do.
TRANSIENT = ("slow down", "internal error", "reset", "short body", "lost response")


class Connection(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True
    fault = None

    def handle(self):
        with socket.create_connection(("127.0.0.1", self.server.upstream)) as upstream, contextlib.suppress(OSError):
            upstream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=self.relay_responses, args=(upstream,), daemon=True).start()
            while self.relay_request(upstream):
                pass
            upstream.shutdown(socket.SHUT_RDWR)

    def relay_request(self, upstream):
        lines = []
        while (line := self.rfile.readline()).strip():
            lines.append(line)
        if not lines:
            return False
        headers = {k.lower(): v.strip() for k, _, v in (x.decode().partition(":") for x in lines[1:])}
        body = self.rfile.read(int(headers.get("content-length", 0)))
        request = " ".join(lines[0].decode().split()[:2])
        self.server.requests.append(request)
        self.fault = self.server.choose(request, headers)
        time.sleep(self.server.delay_s)
        if self.fault in RESPONSES:
            status, code = RESPONSES[self.fault]
            text = "" if request.startswith("HEAD") else f"<Error><Code>{code}</Code><Message>test</Message></Error>"
            self.wfile.write(f"HTTP/1.1 {status} Fault\r\nContent-Length: {len(text)}\r\n\r\n{text}".encode())
        elif self.fault == "reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            return False
        elif self.fault != "stall":
            upstream.sendall(b"".join(lines) + b"\r\n" + body)
        return True

    def relay_responses(self, upstream):
        with contextlib.suppress(OSError):
            while (data := upstream.recv(1 << 20)) and self.fault != "lost response":
                if self.fault == "short body":
                    self.connection.sendall(data[:-1])
                    break
                self.connection.sendall(data)
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)


class FaultProxy(socketserver.ThreadingTCPServer):
    """choose("METHOD target", headers) returns a fault or None. `requests` lists what has arrived."""

    daemon_threads = True
    request_queue_size = 512

    def __init__(self, upstream_port, delay_s=0.0):
        super().__init__(("127.0.0.1", 0), Connection)
        self.upstream, self.delay_s = upstream_port, delay_s
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.reset()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def reset(self, choose=lambda request, headers: None):
        self.requests, self.choose = [], choose
