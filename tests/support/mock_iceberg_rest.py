"""An Iceberg REST catalog in memory. PyIceberg's models check each request, and apply requirements and updates."""

import hashlib
import hmac
import json
import re
import threading
import time
import uuid
from pathlib import Path
from urllib.parse import parse_qsl, quote, unquote, urlsplit

from mock_server import MockServer
from pydantic import TypeAdapter
from pyiceberg.catalog.rest import CreateTableRequest
from pyiceberg.exceptions import CommitFailedException
from pyiceberg.partitioning import UNPARTITIONED_PARTITION_SPEC
from pyiceberg.schema import Schema
from pyiceberg.table.metadata import TableMetadataUtil, TableMetadataV1, new_table_metadata
from pyiceberg.table.sorting import UNSORTED_SORT_ORDER
from pyiceberg.table.update import TableRequirement, TableUpdate, update_table_metadata

REQUIREMENTS, UPDATES = TypeAdapter(tuple[TableRequirement, ...]), TypeAdapter(tuple[TableUpdate, ...])
ENDPOINTS = [
    f"{method} /v1/{{prefix}}/{resource}"
    for resource, methods in {
        "namespaces": "GET POST",
        "namespaces/{namespace}": "GET HEAD DELETE",
        "namespaces/{namespace}/properties": "POST",
        "namespaces/{namespace}/tables": "GET POST",
        "namespaces/{namespace}/tables/{table}": "GET HEAD POST DELETE",
        "namespaces/{namespace}/register": "POST",
        "namespaces/{namespace}/views": "GET POST",
        "namespaces/{namespace}/views/{view}": "GET POST DELETE",
        "tables/rename": "POST",
        "views/rename": "POST",
    }.items()
    for method in methods.split()
]


class Refusal(Exception):
    pass


def refusal(status, kind, message=""):
    return status, json.dumps({"error": {"code": status, "type": kind + "Exception", "message": message}})


def require(condition, status, kind):
    if not condition:
        raise Refusal(status, kind)


def is_commit(request):
    return request.command == "POST" and b'"requirements"' in request.body


def signature_scope(request, secrets):
    """KEY/REGION/SERVICE of a request with a valid AWS Signature Version 4; otherwise None."""
    pattern = r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\S+), SignedHeaders=(\S+), Signature=(\w+)"
    if not (found := re.fullmatch(pattern, request.headers["Authorization"] or "")) or found[1] not in secrets:
        return None
    key, scope, names, signature = found.groups()
    url = urlsplit(request.path)
    pairs = sorted((quote(k, safe=""), quote(v, safe="")) for k, v in parse_qsl(url.query, keep_blank_values=True))
    headers = "".join(f"{name}:{' '.join(request.headers[name].split())}\n" for name in names.split(";"))
    canonical = [request.command, quote(url.path), "&".join(map("=".join, pairs)), headers, names]
    digest = hashlib.sha256("\n".join([*canonical, hashlib.sha256(request.body).hexdigest()]).encode()).hexdigest()
    chained = b"AWS4" + secrets[key].encode()
    for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{request.headers['x-amz-date']}\n{scope}\n{digest}"]:
        chained = hmac.digest(chained, part.encode(), "sha256")
    return "/".join([key, *scope.split("/")[1:3]]) if chained.hex() == signature else None


class MockIcebergRest:
    """`namespaces` maps tuples to properties, and `tables` maps (namespace, name) to PyIceberg's metadata.
    `views` has their documents.

    `config` is the answer to /v1/config, and `with_table` goes into each answer with a table. With `clients`, a map
    from IDs to secrets, requests need one of `tokens`. authorize(request) may refuse them too.
    """

    def __init__(self, warehouse):
        self.warehouse = warehouse
        self.namespaces, self.tables, self.views, self.purged = {}, {}, {}, []
        self.config = {"defaults": {}, "overrides": {"prefix": "main"}, "endpoints": ENDPOINTS}
        self.with_table = {"config": {}}
        self.page_size = None
        self.clients, self.tokens, self.token_life_s = {}, {}, 3600
        self.authorize = lambda request: True
        self.lock = threading.RLock()
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def answer(self, request):
        url = urlsplit(request.path)
        with self.lock:
            if url.path == "/v1/oauth/tokens":
                return self.issue_token(dict(parse_qsl(request.body.decode())))
            proof = request.headers["Original-Authorization"] or request.headers["Authorization"] or ""
            if self.clients and self.tokens.get(proof.removeprefix("Bearer "), 0) < time.time():
                return refusal(401, "NotAuthorized", f"rejected: {proof}")
            if not self.authorize(request):
                return refusal(403, "Forbidden", f"rejected: {proof}")
            if url.path == "/v1/config":
                return 200, json.dumps(self.config)
            root = f"/v1/{self.config['overrides']['prefix']}/"
            if not url.path.startswith(root):
                return 404, "no such route"
            parts = [unquote(part) for part in url.path.removeprefix(root).split("/")]
            query = dict(parse_qsl(url.query, keep_blank_values=True))
            try:
                result = self.route(request.command, parts, query, json.loads(request.body or "{}"))
            except Refusal as e:
                return refusal(*e.args)
            except CommitFailedException as e:
                return refusal(409, "CommitFailed", str(e))
            except ValueError as e:
                return refusal(400, "BadRequest", str(e))
            return (204, "") if result is None or request.command == "HEAD" else (200, json.dumps(result))

    def issue_token(self, form):
        if self.clients.get(form.get("client_id")) != form["client_secret"]:
            return 401, json.dumps({"error": "invalid_client", "error_description": str(form)})
        self.tokens[token := uuid.uuid4().hex] = time.time() + self.token_life_s
        return 200, json.dumps({"access_token": token, "token_type": "bearer", "expires_in": self.token_life_s})

    def route(self, method, parts, query, body):
        if parts in (["tables", "rename"], ["views", "rename"]):
            ends = ((tuple(body[end]["namespace"]), body[end]["name"]) for end in ("source", "destination"))
            return self.rename(getattr(self, parts[0]), *ends)
        if parts == ["namespaces"]:
            return self.list_namespaces(query) if method == "GET" else self.create_namespace(body)
        namespace, rest = tuple(parts[1].split("\x1f")), parts[2:]
        require(namespace in self.namespaces, 404, "NoSuchNamespace")
        if not rest:
            return self.namespace(method, namespace)
        if rest == ["properties"]:
            self.namespaces[namespace].update(body["updates"])
            removed = [key for key in body["removals"] if self.namespaces[namespace].pop(key, None) is not None]
            return {"updated": list(body["updates"]), "removed": removed, "missing": []}
        if rest in (["tables"], ["views"]) and method == "GET":
            names = [{"namespace": at, "name": name} for at, name in getattr(self, rest[0]) if at == namespace]
            return self.page("identifiers", names, query)
        if len(rest) == 1:
            require((namespace, body["name"]) not in self.tables | self.views, 409, "AlreadyExists")
            return {"tables": self.create_table, "views": self.create_view, "register": self.register}[rest[0]](
                namespace, body
            )
        if rest[0] == "views":
            return self.view(method, (namespace, rest[1]), body)
        return self.table(method, (namespace, rest[1]), query, body)

    def page(self, member, items, query):
        start = int(query.get("pageToken", "").removeprefix("a&b ") or 0)
        size = int(query.get("pageSize", self.page_size or len(items))) if "pageToken" in query else len(items)
        token = f"a&b {start + size}" if start + size < len(items) else None
        return {member: items[start : start + size], "next-page-token": token}

    def list_namespaces(self, query):
        parent = tuple(query["parent"].split("\x1f")) if "parent" in query else ()
        require(not parent or parent in self.namespaces, 404, "NoSuchNamespace")
        return self.page("namespaces", [name for name in self.namespaces if name[:-1] == parent], query)

    def create_namespace(self, body):
        require(tuple(body["namespace"]) not in self.namespaces, 409, "AlreadyExists")
        self.namespaces[tuple(body["namespace"])] = body.get("properties", {})
        return body

    def namespace(self, method, name):
        if method != "DELETE":
            return {"namespace": name, "properties": self.namespaces[name]}
        parents = [table[0] for table in self.tables | self.views] + [other[:-1] for other in self.namespaces]
        require(name not in parents, 409, "NamespaceNotEmpty")
        del self.namespaces[name]
        return None

    def result(self, metadata, is_staged=False):
        location = None if is_staged else f"{metadata.location}/metadata/{metadata.last_updated_ms}.metadata.json"
        return {"metadata-location": location, "metadata": json.loads(metadata.model_dump_json()), **self.with_table}

    def create_table(self, namespace, body):
        wish = CreateTableRequest.model_validate({"location": None, "partition-spec": None, "write-order": None} | body)
        spec, order = wish.partition_spec or UNPARTITIONED_PARTITION_SPEC, wish.write_order or UNSORTED_SORT_ORDER
        location = wish.location or f"{self.warehouse}/{uuid.uuid4().hex}"
        metadata = new_table_metadata(wish.table_schema, spec, order, location, dict(wish.properties))
        if not wish.stage_create:
            self.tables[namespace, wish.name] = metadata
        return self.result(metadata, wish.stage_create)

    def table(self, method, name, query, body):
        base = self.tables.get(name)
        require(base or {"type": "assert-create"} in body.get("requirements", []), 404, "NoSuchTable")
        if method == "DELETE":
            self.purged += [name] if query.get("purgeRequested", "").lower() == "true" else []
            del self.tables[name]
            return None
        if method == "POST":
            for requirement in REQUIREMENTS.validate_python(body["requirements"]):
                requirement.validate(base)
            start = base or TableMetadataV1.model_construct(last_column_id=-1, schema=Schema())
            self.tables[name] = update_table_metadata(start, UPDATES.validate_python(body["updates"]), True)
        return self.result(self.tables[name])

    def register(self, namespace, body):
        text = Path(urlsplit(body["metadata-location"]).path).read_text()
        self.tables[namespace, body["name"]] = TableMetadataUtil.parse_raw(text)
        return self.result(self.tables[namespace, body["name"]])

    def create_view(self, namespace, body):
        view = {"view-uuid": str(uuid.uuid4()), "format-version": 1, "properties": body["properties"]}
        view |= {"location": body.get("location", f"{self.warehouse}/{view['view-uuid']}"), "version-log": []}
        view |= {"schemas": [body["schema"]], "versions": [body["view-version"]], "current-version-id": 1}
        self.views[namespace, body["name"]] = view
        return self.view("GET", (namespace, body["name"]), {})

    def view(self, method, name, body):
        require(view := self.views.get(name), 404, "NoSuchView")
        if method == "DELETE":
            del self.views[name]
            return None
        require(all(r["uuid"] == view["view-uuid"] for r in body.get("requirements", [])), 409, "CommitFailed")
        for update in body.get("updates", []):
            view["properties"] = {k: v for k, v in view["properties"].items() if k not in update.get("removals", [])}
            view["properties"] |= update.get("updates", {})
            view["schemas"] += [update["schema"]] if "schema" in update else []
            if version := update.get("view-version"):
                newest = {"schema-id": view["schemas"][-1]["schema-id"]} if version["schema-id"] == -1 else {}
                view["versions"].append(version | newest)
            if update["action"] == "set-current-view-version":
                view["current-version-id"] = view["versions"][-1]["version-id"]
        digest = hashlib.sha256(json.dumps(view).encode()).hexdigest()
        return {"metadata-location": f"{view['location']}/metadata/{digest}.metadata.json", "metadata": view}

    def rename(self, entries, source, destination):
        require(source in entries, 404, "NoSuchTable")
        require(destination[0] in self.namespaces, 404, "NoSuchNamespace")
        require(destination not in self.tables | self.views, 409, "AlreadyExists")
        entries[destination] = entries.pop(source)
