"""An HTTP server on a free local port that answers GET and POST requests with a function of the test."""

import json
import threading
from contextlib import contextmanager, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class _Server(ThreadingHTTPServer):
    request_queue_size = 128


@contextmanager
def serving(answer, tls=None, content_type=None):
    """Yield the URL. `answer(path, body, headers)` returns JSON values, bytes, or a status and one of these."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            given = answer(self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))), self.headers)
            status, body = given if isinstance(given, tuple) else (200, given)
            body = body if isinstance(body, bytes) else json.dumps(body).encode()
            with suppress(OSError):  # the client has given up
                self.send_response(status)
                self.send_header("Content-Length", str(len(body)))
                if content_type:
                    self.send_header("Content-Type", content_type)
                self.end_headers()
                self.wfile.write(body)

        def do_GET(self):
            self.do_POST()

        def log_message(self, *_):
            pass

    with _Server(("127.0.0.1", 0), Handler) as server:
        if tls is not None:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()
