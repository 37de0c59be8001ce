"""As much of WebHDFS as reading needs. The server is both the NameNode and its DataNode."""

import json
from urllib.parse import parse_qsl, unquote, urlsplit

from mock_server import MockServer


def exception(status, name, message=""):
    return status, json.dumps({"RemoteException": {"exception": name, "message": message}})


class MockHdfs:
    """`objects` maps the paths of files, without the first slash, to bytes."""

    def __init__(self):
        self.objects = {}
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def status(self, name, suffix=""):
        kind = "FILE" if name in self.objects else "DIRECTORY"
        return {"type": kind, "length": len(self.objects.get(name, b"")), "modificationTime": 1, "pathSuffix": suffix}

    def answer(self, request):
        url = urlsplit(request.path)
        name, query = unquote(url.path.removeprefix("/webhdfs/v1/")), dict(parse_qsl(url.query))
        prefix = name.rstrip("/") + "/"
        children = sorted({key.removeprefix(prefix).split("/")[0] for key in self.objects if key.startswith(prefix)})
        if name not in self.objects and not children:
            return exception(404, "FileNotFoundException")
        if query["op"] == "GETFILESTATUS":
            return 200, json.dumps({"FileStatus": self.status(name)})
        if query["op"] == "LISTSTATUS_BATCH":
            listed = [self.status(prefix + child, child) for child in children if child > query.get("startAfter", "")]
            statuses = {"FileStatus": listed if children else [self.status(name)]}
            return 200, json.dumps({"DirectoryListing": {"partialListing": {"FileStatuses": statuses}}})
        if query["op"] != "OPEN":
            return 200, "{}"
        if "datanode" not in query:
            return 307, "", {"Location": f"{self.url}{request.path}&datanode=true"}
        return 200, self.objects[name][int(query["offset"]) :][: int(query["length"])]
