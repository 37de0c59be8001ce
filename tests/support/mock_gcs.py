"""The JSON API of one bucket of Google Cloud Storage, in memory, with customer-supplied keys and requester pays."""

import base64
import hashlib
import itertools
import json
import threading
import time
from urllib.parse import parse_qsl, unquote, urlsplit

from mock_s3 import serve_bytes
from mock_server import MockServer


def refusal(status, message):
    return status, json.dumps({"error": {"message": message}})


def key_of(request):
    if key := request.headers["x-goog-encryption-key"]:
        digest = hashlib.sha256(base64.b64decode(key)).digest()
        assert base64.b64decode(request.headers["x-goog-encryption-key-sha256"]) == digest
        assert request.headers["x-goog-encryption-algorithm"] == "AES256"
    return key


class MockGcs:
    """`objects` maps names to bytes, and `keys` to what they are encrypted with. Those in `gzipped` are stored so."""

    def __init__(self, requester_pays=False):
        self.objects, self.keys, self.stamps, self.gzipped = {}, {}, {}, set()
        self.requester_pays = requester_pays
        self.generations = itertools.count(2)
        self.lock = threading.Lock()
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def answer(self, request):
        url = urlsplit(request.path)
        name, query = unquote(url.path.partition("/o/")[2].removesuffix("/compose")), dict(parse_qsl(url.query))
        with self.lock:
            if self.requester_pays and "userProject" not in query:
                return refusal(400, "Bucket is a requester pays bucket but no user project provided.")
            if request.command == "POST":
                return self.put(request, name, query)
            if not name:
                return self.list(query)
            if name not in self.objects:
                return refusal(404, "No such object")
            if request.command == "DELETE":
                del self.objects[name]
                return 204, ""
            return self.download(request, name) if "alt" in query else (200, json.dumps(self.describe(name)))

    def put(self, request, composed, query):
        name, data = composed or query["name"], request.body
        if query.get("ifGenerationMatch") == "0" and name in self.objects:
            return refusal(412, "Precondition failed")
        if composed:
            sources = [source["name"] for source in json.loads(data)["sourceObjects"]]
            if any(self.keys[source] != key_of(request) for source in sources):
                return refusal(400, "A component is not encrypted with this key")
            data = b"".join(self.objects[source] for source in sources)
        self.objects[name], self.keys[name] = data, key_of(request)
        # Every reported time ends in .125, and must not lie in the future, where VACUUM would spare the object.
        self.stamps[name] = next(self.generations), time.time() - 0.125
        return 200, "{}"

    def download(self, request, name):
        if self.keys.get(name) != key_of(request):
            return refusal(400, "The target object is encrypted by a customer-supplied encryption key.")
        encodings = ("Content-Encoding", "x-goog-stored-content-encoding") if name in self.gzipped else ()
        return serve_bytes(request, self.objects[name], dict.fromkeys(encodings, "gzip"))

    def describe(self, name):
        generation, seconds = self.stamps.get(name, (1, 1))
        updated = time.strftime("%Y-%m-%dT%H:%M:%S.125Z", time.gmtime(seconds))
        return {"name": name, "size": str(len(self.objects[name])), "generation": str(generation), "updated": updated}

    def list(self, query):
        items, prefixes, prefix = [], set(), query.get("prefix", "")
        for name in sorted(n for n in self.objects if n.startswith(prefix) and n >= query.get("startOffset", "")):
            first, slash, _ = name[len(prefix) :].partition("/")
            if slash and "delimiter" in query:
                prefixes.add(prefix + first + slash)
            else:
                items.append(self.describe(name))
        return 200, json.dumps({"items": items, "prefixes": sorted(prefixes)})
