"""As much of Unity Catalog as sparkc uses, in memory. check_unity.py in tests/external has its client check it."""

import json
import re
import threading
import time
import uuid
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import unescape

from mock_server import MockServer

API = "/api/2.1/unity-catalog/"
PAGE_SIZE = 2
UNPUBLISHED_MAX = 3
MANAGED_FEATURES = ["catalogManaged", "v2Checkpoint", "vacuumProtocolCheck", "deletionVectors", "inCommitTimestamp"]
MANAGED_PROPERTIES = {
    "delta.checkpointPolicy": "v2",
    "delta.enableDeletionVectors": "true",
    "delta.enableInCommitTimestamps": "true",
}
JSON = {"Content-Type": "application/json"}


class Refusal(Exception):
    def __init__(self, status, code, message):
        self.response = status, json.dumps({"error_code": code, "message": message}), JSON


class DeltaRefusal(Refusal):
    def __init__(self, status, kind, message):
        self.response = status, json.dumps({"error": {"type": f"{kind}Exception", "message": message}}), JSON


def column(name, type_text, position, **more):
    return {"name": name, "type_text": type_text, "position": position, "nullable": True} | more


def check_uri(location):
    if re.search(r'[ "<>^`{|}\\]|%(?![0-9A-Fa-f]{2})', location):
        raise Refusal(400, "INVALID_ARGUMENT", f"Unsupported path: {location}")


class MockUnity:
    """`schemas` and `tables` are keyed by full name. `loans` maps each lent key to (url, operation, expiry).

    `logs` has what the API for Delta tables says of each managed one, and `staged` their locations, both by ID.
    """

    def __init__(self, catalog="uc", token="bearer-hunter2"):
        self.catalog, self.token = catalog, token
        self.schemas, self.tables, self.loans = {}, {}, {}
        self.logs, self.staged = {}, {}
        self.managed_root = "s3://bucket/managed"
        self.lifetime_s = 3600
        self.denied = set()  # operations
        self.lock = threading.Lock()
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def add_schema(self, name, **more):
        full_name = f"{self.catalog}.{name}"
        self.schemas[full_name] = {"name": name, "catalog_name": self.catalog, "full_name": full_name} | more
        return self.schemas[full_name]

    def add_table(self, schema, name, **more):
        names = {"name": name, "schema_name": schema, "catalog_name": self.catalog}
        table = {"table_type": "EXTERNAL", "table_id": str(uuid.uuid4()), "properties": {}} | more | names
        self.tables[f"{self.catalog}.{schema}.{name}"] = table
        return table

    def operations(self):
        return [operation for _, operation, _ in self.loans.values()]

    def answer(self, request):
        url = urlsplit(request.path)
        if url.path == "/oidc/token":
            return 200, json.dumps({"access_token": self.token, "token_type": "Bearer", "expires_in": 3600}), JSON
        if not url.path.startswith(API):
            return 404, "no such page"
        collection, _, name = url.path[len(API) :].partition("/")
        try:
            if request.headers["Authorization"] != f"Bearer {self.token}":
                raise Refusal(401, "UNAUTHENTICATED", f"Invalid {request.headers['Authorization']}")
            method = getattr(self, f"{request.command.lower()}_{collection.replace('-', '_')}")
            with self.lock:
                arguments = json.loads(request.body) if request.body else dict(parse_qsl(url.query))
                return 200, json.dumps(method(unquote(name), arguments)), JSON
        except Refusal as refusal:
            return refusal.response

    def find(self, objects, name):
        self.get_catalogs(name.partition(".")[0], {})
        if name not in objects:
            raise Refusal(404, "NOT_FOUND", f"Not found: {name}")
        return objects[name]

    def page(self, member, objects, parent, query):
        names = sorted(n for n in objects if n.startswith(f"{parent}.") and f"+/{n}" > query.get("page_token", ""))
        token = f"+/{names[PAGE_SIZE - 1]}" if len(names) > PAGE_SIZE else None
        return {member: [objects[name] for name in names[:PAGE_SIZE]], "next_page_token": token}

    def get_catalogs(self, name, _):
        if name != self.catalog:
            raise Refusal(404, "NOT_FOUND", f"Catalog not found: {name}")
        return {"name": name}

    # ---- schemas ----

    def get_schemas(self, name, query):
        if name:
            return self.find(self.schemas, name)
        return self.page("schemas", self.schemas, self.get_catalogs(query["catalog_name"], {})["name"], query)

    def post_schemas(self, _, body):
        self.get_catalogs(body["catalog_name"], {})
        if f"{self.catalog}.{body['name']}" in self.schemas:
            raise Refusal(409, "ALREADY_EXISTS", "Schema already exists")
        return self.add_schema(**body)

    def patch_schemas(self, name, body):
        self.find(self.schemas, name).update({key: value for key, value in body.items() if value != {}})
        return self.schemas[name]

    def delete_schemas(self, name, query):
        self.find(self.schemas, name)
        inside = [table for table in self.tables if table.startswith(f"{name}.")]
        if inside and query.get("force") != "true":
            raise Refusal(400, "FAILED_PRECONDITION", "Cannot delete schema with tables")
        for table in inside:
            del self.tables[table]
        del self.schemas[name]
        return {}

    # ---- tables ----

    def get_tables(self, name, query):
        if name:
            return self.find(self.tables, name)
        schema = self.find(self.schemas, f"{query['catalog_name']}.{query['schema_name']}")
        return self.page("tables", self.tables, schema["full_name"], query)

    def post_tables(self, _, body):
        schema = self.find(self.schemas, f"{body['catalog_name']}.{body['schema_name']}")
        if f"{schema['full_name']}.{body['name']}" in self.tables:
            raise Refusal(400, "TABLE_ALREADY_EXISTS", "Table already exists")
        check_uri(body["storage_location"])
        return self.add_table(schema["name"], **body)

    def delete_tables(self, name, _):
        self.find(self.tables, name)
        del self.tables[name]
        return {}

    # ---- managed Delta tables: v1/catalogs/CATALOG/schemas/SCHEMA/COLLECTION[/TABLE] ----

    def get_delta(self, path, _):
        _, _, catalog, _, schema, _, name = path.split("/")
        if f"{catalog}.{schema}.{name}" not in self.tables:
            raise DeltaRefusal(404, "NoSuchTable", "Table not found")
        return self.logs[self.tables[f"{catalog}.{schema}.{name}"]["table_id"]]

    def post_delta(self, path, body):
        _, _, catalog, _, schema, collection, *name = path.split("/")
        if name:
            return self.update(self.get_delta(path, {}), body)
        if f"{catalog}.{schema}.{body['name']}" in self.tables:
            raise DeltaRefusal(409, "AlreadyExists", "Table already exists")
        return self.stage() if collection == "staging-tables" else self.promote(schema, body)

    def stage(self):
        table_id = str(uuid.uuid4())
        self.staged[table_id] = f"{self.managed_root}/{table_id}"
        return {
            "table-id": table_id,
            "location": self.staged[table_id],
            "required-protocol": {"writer-features": MANAGED_FEATURES},
            "required-properties": MANAGED_PROPERTIES | {"io.unitycatalog.tableId": table_id},
        }

    def promote(self, schema, body):
        table_id, features = body["properties"]["io.unitycatalog.tableId"], body["protocol"]["writer-features"]
        assert self.staged.pop(table_id) == body["location"] and set(MANAGED_FEATURES) <= set(features)
        assert MANAGED_PROPERTIES.items() <= body["properties"].items()
        properties = body["properties"] | {f"delta.feature.{feature}": "supported" for feature in features}
        kind = {"table_type": "MANAGED", "data_source_format": "DELTA", "table_id": table_id}
        self.add_table(schema, body["name"], **kind, storage_location=body["location"], properties=properties)
        self.logs[table_id] = {"metadata": body | {"table-uuid": table_id}, "commits": [], "latest-table-version": 0}
        return self.logs[table_id]

    def update(self, log, body):
        if body["requirements"] != [{"type": "assert-table-uuid", "uuid": log["metadata"]["table-uuid"]}]:
            raise DeltaRefusal(409, "UpdateRequirementConflict", "assert-table-uuid failed")
        for update in body["updates"]:
            if update["action"] == "add-commit":
                self.ratify(log, update["commit"])
            elif update["action"] == "set-domain-metadata":
                log["metadata"].setdefault("domain-metadata", {}).update(update["updates"])
            else:
                log["commits"] = [c for c in log["commits"] if c["version"] > update["latest-published-version"]]
        return log

    def ratify(self, log, commit):
        if commit["version"] <= log["latest-table-version"]:
            raise DeltaRefusal(409, "CommitVersionConflict", "Commit version already accepted")
        if len(log["commits"]) >= UNPUBLISHED_MAX:
            raise DeltaRefusal(429, "ResourceExhausted", "Max number of commits per table reached")
        assert commit["version"] == log["latest-table-version"] + 1
        log["commits"].insert(0, commit)
        log["latest-table-version"] += 1

    # ---- credentials ----

    def lend(self, url, operation):
        if operation in self.denied:
            raise Refusal(403, "PERMISSION_DENIED", f"No privilege for {operation}")
        key, expiry = f"hunter2key{uuid.uuid4().hex}", time.time() + self.lifetime_s
        self.loans[key] = url, operation, expiry
        aws = {"access_key_id": key, "secret_access_key": "hunter2secret", "session_token": f"session-{key}"}
        by_scheme = {
            "s3": {"aws_temp_credentials": aws},
            "abfs": {"azure_user_delegation_sas": {"sas_token": f"sig={key}"}},
            "gs": {"gcp_oauth_token": {"oauth_token": key}},
        }
        return by_scheme.get(urlsplit(url).scheme, {}) | {"expiration_time": int(expiry * 1000)}

    def post_temporary_table_credentials(self, _, body):
        if body["table_id"] in self.staged:
            return self.lend(self.staged[body["table_id"]], body["operation"])
        for table in self.tables.values():
            if table["table_id"] == body["table_id"]:
                return self.lend(table["storage_location"], body["operation"])
        raise Refusal(404, "NOT_FOUND", "Table not found")

    def post_temporary_path_credentials(self, _, body):
        check_uri(body["url"])
        return self.lend(body["url"], body["operation"])

    def allows(self, request):
        """Has this request to S3 a key that is lent for its objects and its method, and that has not expired?"""
        key = re.search(r"Credential=(\w+)", request.headers["Authorization"] or "")
        if not key or key[1] not in self.loans or request.headers["x-amz-security-token"] != f"session-{key[1]}":
            return False
        location, operation, expiry = self.loans[key[1]]
        url, root = urlsplit(request.path), unquote(urlsplit(location).path).strip("/")
        names = [unquote(url.path[1:].partition("/")[2]) or dict(parse_qsl(url.query)).get("prefix", "")]
        if url.query.startswith("delete"):
            names = [unescape(name) for name in re.findall("<Key>(.*?)</Key>", request.body.decode())]
        is_inside = all(name == root or name.startswith(f"{root}/") for name in names)
        return is_inside and time.time() < expiry and (operation != "READ" or request.command in ("GET", "HEAD"))
