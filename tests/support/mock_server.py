"""An HTTP server on loopback whose responses a function of the test provides."""

import copy
import http.server
import threading
import time


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def respond(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append(copy.copy(self))  # one handler serves all requests of a connection
        status, body, *more = self.server.interfere(self) or self.server.answer(self)
        body = body.encode() if isinstance(body, str) else body
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **(more[0] if more else {})}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_GET = do_HEAD = do_PUT = do_POST = do_PATCH = do_DELETE = respond

    def date_time_string(self, timestamp=None):
        return super().date_time_string(time.time() + self.server.clock_ahead_s)

    def log_message(self, *_):
        pass


class MockServer(http.server.ThreadingHTTPServer):
    """answer(request) returns (status, body) or (status, body, headers). A request has path, headers and body.

    interfere(request) is asked first, and may return None. Unless it `listens`, connections are refused until start().
    """

    request_queue_size = 64
    clock_ahead_s = 0

    def __init__(self, answer, listens=True):
        super().__init__(("127.0.0.1", 0), Handler, bind_and_activate=False)
        self.server_bind()
        self.answer, self.requests = answer, []
        self.interfere = lambda request: None
        self.port = self.server_address[1]
        self.url = f"http://127.0.0.1:{self.port}"
        if listens:
            self.start()

    def start(self):
        self.server_activate()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # clients that hang up
