"""The Blob API of one container, in memory, with the behaviour of the service that Azurite lacks.

It drops the dots at the end of each name in a path, and refuses to delete a blob with snapshots unless they are
included. With a hierarchical namespace, directories are blobs, and a name with a slash at its end is invalid.
It then also answers the rename of the Data Lake API.
"""

import email.utils
import re
import threading
import time
from urllib.parse import parse_qsl, unquote, urlsplit

from mock_s3 import element, serve_bytes, tag
from mock_server import MockServer


def refusal(status, code):
    return status, element("Error", Code=code), {"x-ms-error-code": code}


class MockAzure:
    """`objects` maps names to bytes. `snapshots` has the names of the blobs that have some."""

    def __init__(self, is_hierarchical=False):
        self.objects, self.blocks, self.times = {}, {}, {}
        self.directories, self.snapshots = set(), set()
        self.is_hierarchical = is_hierarchical
        self.lock = threading.Lock()
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def answer(self, request):
        url = urlsplit(request.path)
        key = "/".join(name.rstrip(".") for name in unquote(url.path).split("/")[3:])
        query = dict(parse_qsl(url.query))
        with self.lock:
            if not key:
                return self.list(query)
            if self.is_hierarchical and key.endswith("/"):
                return refusal(400, "InvalidUri")
            if request.headers["x-ms-rename-source"]:
                return self.rename(request, key)
            if request.command == "PUT":
                return self.put(request, key, query)
            if key not in self.objects:
                return refusal(404, "BlobNotFound")
            return self.delete(request, key) if request.command == "DELETE" else self.get(request, key)

    def put(self, request, key, query):
        data = request.body
        if request.headers["If-None-Match"] == "*" and key in self.objects:
            return refusal(409, "BlobAlreadyExists")
        if query.get("comp") == "block":
            self.blocks[key, query["blockid"]] = data
            return 201, ""
        if query.get("comp") == "blocklist":
            data = b"".join(self.blocks[key, block] for block in re.findall("<Latest>(.*?)<", data.decode()))
        self.objects[key], self.times[key] = data, time.time()
        if request.headers["x-ms-meta-hdi_isfolder"]:
            self.directories.add(key)
        while self.is_hierarchical and (key := key.rpartition("/")[0]):
            self.directories.add(key)
            self.objects[key] = b""
        return 201, ""

    def rename(self, request, key):
        source = unquote(urlsplit(request.headers["x-ms-rename-source"]).path).split("/", 2)[2]
        if not self.is_hierarchical:
            return refusal(400, "UnsupportedHeader")
        if source not in self.objects:
            return refusal(404, "SourcePathNotFound")
        if "/" in key and key.rpartition("/")[0] not in self.directories:
            return refusal(404, "RenameDestinationParentPathNotFound")
        if request.headers["If-None-Match"] == "*" and key in self.objects:
            return refusal(409, "PathAlreadyExists")
        for old in [name for name in self.objects if f"{name}/".startswith(f"{source}/")]:
            self.objects[new := key + old[len(source) :]] = self.objects.pop(old)
            if old in self.directories:
                self.directories ^= {old, new}
        return 201, ""

    def delete(self, request, key):
        if key in self.directories and any(name.startswith(key + "/") for name in self.objects):
            return refusal(409, "DirectoryIsNotEmpty")
        if key in self.snapshots and request.headers["x-ms-delete-snapshots"] != "include":
            return refusal(409, "SnapshotsPresent")
        del self.objects[key]
        self.directories.discard(key)
        self.snapshots.discard(key)
        return 202, ""

    def properties(self, key):
        modified = email.utils.formatdate(self.times.get(key, 1), usegmt=True)
        return {"Etag": tag(self.objects[key]), "Last-Modified": modified}

    def get(self, request, key):
        request.headers["Range"] = request.headers["x-ms-range"] or ""
        directory = {"x-ms-meta-hdi_isfolder": "true"} if key in self.directories else {}
        kind = {"x-ms-resource-type": "directory" if directory else "file"} if self.is_hierarchical else {}
        return serve_bytes(request, self.objects[key], self.properties(key) | directory | kind)

    def list(self, query):
        entries, prefix = {}, query.get("prefix", "")
        for key in sorted(k for k in self.objects if k.startswith(prefix)):
            name, slash, _ = key[len(prefix) :].partition("/")
            if slash and "delimiter" in query:
                entries[name + slash] = element("BlobPrefix", Name=prefix + name + slash)
                continue
            fields = {"Content-Length": len(self.objects[key])} | self.properties(key)
            fields["ResourceType"] = "directory" if key in self.directories else "file"
            entries[key] = element("Blob", element("Properties", **fields), Name=key)
        return 200, element("EnumerationResults", element("Blobs", *entries.values()))
