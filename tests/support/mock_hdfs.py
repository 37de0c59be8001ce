"""As much of WebHDFS as reading and simple writing need. The server is both the NameNode and its DataNode."""

import json
import threading
from urllib.parse import parse_qsl, unquote, urlsplit

from mock_server import MockServer


def exception(status, name, message=""):
    return status, json.dumps({"RemoteException": {"exception": name, "message": message}})


class MockHdfs:
    """`objects` maps the paths of files, without the first slash, to bytes. `directories` may be empty ones."""

    def __init__(self):
        self.objects, self.directories = {}, {""}
        self.lock = threading.Lock()
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def status(self, name, suffix=""):
        kind = "FILE" if name in self.objects else "DIRECTORY"
        return {"type": kind, "length": len(self.objects.get(name, b"")), "modificationTime": 1, "pathSuffix": suffix}

    def below(self, name):
        return [key for key in (*self.objects, *self.directories) if key and f"{key}/".startswith(name and f"{name}/")]

    def make_directories(self, name):
        while name:
            self.directories.add(name)
            name = name.rpartition("/")[0]

    def change(self, request, name, query):
        target = query.get("destination", "")[1:]
        if query["op"] == "CREATE":
            if "datanode" not in query:
                return 307, "", {"Location": f"{self.url}{request.path}&datanode=true"}
            self.make_directories(name.rpartition("/")[0])
            self.objects[name] = request.body
            return 201, ""
        if query["op"] == "MKDIRS":
            self.make_directories(name)
            return 200, '{"boolean": true}'
        if not (keys := self.below(name)):
            return exception(404, "FileNotFoundException")
        if query.get("recursive") == "false" and keys != [name]:
            return exception(403, "PathIsNotEmptyDirectoryException")
        if query.get("renameoptions") == "NONE" and self.below(target):
            return exception(403, "FileAlreadyExistsException")
        for key in keys:
            data = self.objects.pop(key, None)
            self.directories.discard(key)
            if target and data is None:
                self.directories.add(target + key[len(name) :])
            elif target:
                self.objects[target + key[len(name) :]] = data
        return 200, '{"boolean": true}'

    def answer(self, request):
        with self.lock:
            return self.answer_alone(request)

    def answer_alone(self, request):
        url = urlsplit(request.path)
        name, query = unquote(url.path.removeprefix("/webhdfs/v1/")), dict(parse_qsl(url.query))
        if query["op"] in ("CREATE", "MKDIRS", "RENAME", "DELETE"):
            return self.change(request, name, query)
        name = name.rstrip("/")
        prefix = name and f"{name}/"
        children = sorted({key.removeprefix(prefix).split("/")[0] for key in self.below(name) if key != name})
        if name and not self.below(name):
            return exception(404, "FileNotFoundException")
        if query["op"] == "GETFILESTATUS":
            return 200, json.dumps({"FileStatus": self.status(name)})
        if query["op"] == "LISTSTATUS_BATCH":
            listed = [self.status(prefix + child, child) for child in children if child > query.get("startAfter", "")]
            statuses = {"FileStatus": [self.status(name)] if name in self.objects else listed}
            return 200, json.dumps({"DirectoryListing": {"partialListing": {"FileStatuses": statuses}}})
        if query["op"] != "OPEN":
            return 200, "{}"
        if "datanode" not in query:
            return 307, "", {"Location": f"{self.url}{request.path}&datanode=true"}
        return 200, self.objects[name][int(query["offset"]) :][: int(query["length"])]
