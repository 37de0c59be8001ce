"""A `sparkc history` on loopback, and requests to it or to Spark's history server."""

import html
import json
import re
import urllib.error
import urllib.request
from urllib.parse import urljoin

from harness import WAIT_S, until


class Client:
    def __init__(self, url, method="GET"):
        self.url, self.method = url, method

    def request(self, path, headers=None):
        """(status, text)"""
        request = urllib.request.Request(self.url + path, headers=headers or {}, method=self.method)
        try:
            with urllib.request.urlopen(request, timeout=WAIT_S) as response:
                return response.status, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    def page(self, path):
        status, text = self.request(path)
        assert status == 200, (path, status, text)
        return text

    def api(self, path=""):
        return json.loads(self.page(f"/api/v1/applications{path}"))

    def applications(self, count, **selection):
        """Waits until there are so many. `selection` has the parameters of the request."""
        query = "?" + "&".join(f"{key}={value}" for key, value in selection.items())
        until(lambda: f"{count} applications in {self.api()}", lambda: len(self.api(query)) == count, 0.05)
        return self.api(query)


class History(Client):
    def __init__(self, scratch, directory, *options, env=None):
        self.log_path = scratch.directory / f"history-{len(scratch.processes)}.log"
        options = ("--dir", directory, "--port", 0, "--conf", "spark.history.fs.update.interval=50ms", *options)
        with self.log_path.open("w") as log:
            self.process = scratch.start("history", *options, stderr=log, env=env)
        super().__init__(self.wait_for(r"listening at (\S+),")[1])

    def wait_for(self, pattern):
        def found():
            assert self.process.poll() is None, self.log_path.read_text()
            return re.search(pattern, self.log_path.read_text())

        return until(lambda: f"{pattern} in {self.log_path.read_text()}", found)

    def metric(self, name):
        return float(re.search(rf"^{re.escape(name)} (\S+)", self.page("/metrics"), re.M)[1])


def logging_to(directory, **settings):
    """The options of an application that logs there. The settings' keys follow spark.eventLog., with _ for a dot."""
    pairs = {"enabled": "true", "dir": directory, **settings}.items()
    return [word for key, value in pairs for word in ("--conf", f"spark.eventLog.{key.replace('_', '.')}={value}")]


def crawl(url):
    """The text of each page that links lead to, and of the REST API."""
    api = f"/api/v1/applications/{Client(url).applications(1)[0]['id']}"
    pages, todo = {}, ["/", *(f"{api}/{name}" for name in ("jobs", "stages", "environment", "sql?details=true"))]
    while todo:
        if (path := todo.pop()) not in pages:
            pages[path] = Client(url).page(path)
            links = map(html.unescape, re.findall(r'href="([./][^"#]*)', pages[path]))
            todo += [urljoin(path, link) for link in links if "?" not in link or "id=" in link]
    return pages
