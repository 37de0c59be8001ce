"""As much of S3 as a commit needs, in memory, for one bucket. It checks no signature; MinIO does, in tests/external."""

import base64
import email.utils
import hashlib
import re
import threading
import time
import uuid
from urllib.parse import parse_qsl, unquote, urlsplit
from xml.sax.saxutils import escape, unescape

from mock_server import MockServer


def element(name, *children, **fields):
    texts = "".join(f"<{k}>{escape(str(v))}</{k}>" for k, v in fields.items())
    return f"<{name}>{texts}{''.join(children)}</{name}>"


def tag(data):
    return f'"{hashlib.md5(data).hexdigest()}"'


def serve_bytes(request, data, headers):
    if not (wanted := re.match(r"bytes=(\d+)-(\d+)", request.headers["Range"] or "")):
        return 200, data, headers
    first, last = int(wanted[1]), min(int(wanted[2]), len(data) - 1)
    return 206, data[first : last + 1], headers | {"Content-Range": f"bytes {first}-{last}/{len(data)}"}


class MockS3:
    """`objects` maps keys to bytes, and `uploads` ids to (key, parts by number). Objects put there directly are old."""

    def __init__(self):
        self.objects, self.uploads, self.times = {}, {}, {}
        self.refuse = lambda request: False
        self.has_object_lock = False
        self.lock = threading.Lock()
        self.server = MockServer(self.answer)
        self.url = self.server.url

    def answer(self, request):
        url = urlsplit(request.path)
        key, query = unquote(url.path[1:].partition("/")[2]), dict(parse_qsl(url.query, keep_blank_values=True))
        with self.lock:
            if self.refuse(request):
                return 403, element("Error", Code="AccessDenied")
            if request.command == "PUT" and self.has_object_lock:
                if not request.headers["Content-MD5"]:
                    message = "Content-MD5 OR x-amz-checksum- HTTP header is required with Object Lock parameters"
                    return 400, element("Error", Code="InvalidRequest", Message=message)
                assert base64.b64decode(request.headers["Content-MD5"]) == hashlib.md5(request.body).digest()
            if "uploads" in query or "uploadId" in query:
                return self.multipart(request, key, query)
            if "delete" in query:
                for name in re.findall("<Key>(.*?)</Key>", request.body.decode()):
                    self.objects.pop(unescape(name), None)
                return 200, element("DeleteResult")
            return self.object(request, key) if key else self.list(query)

    def object(self, request, key):
        if request.command == "PUT":
            if request.headers["If-None-Match"] == "*" and key in self.objects:
                return 412, element("Error", Code="PreconditionFailed")
            self.objects[key], self.times[key] = request.body, time.time()
            return 200, ""
        if key not in self.objects:
            return 404, element("Error", Code="NoSuchKey")
        if request.command == "DELETE":
            del self.objects[key]
            return 204, ""
        modified = email.utils.formatdate(self.times.get(key, 1), usegmt=True)
        return serve_bytes(request, self.objects[key], {"ETag": tag(self.objects[key]), "Last-Modified": modified})

    def list(self, query):
        entries, prefix = {}, query["prefix"]
        for key in sorted(k for k in self.objects if k.startswith(prefix) and k > query.get("start-after", "")):
            name, slash, _ = key[len(prefix) :].partition("/")
            data, modified = self.objects[key], time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.times.get(key, 1)))
            if slash and "delimiter" in query:
                entries[name + slash] = element("CommonPrefixes", Prefix=prefix + name + slash)
            else:
                entries[key] = element("Contents", Key=key, Size=len(data), ETag=tag(data), LastModified=modified)
        return 200, element("ListBucketResult", *entries.values(), IsTruncated="false")

    def multipart(self, request, key, query):
        if request.command == "GET":
            found = [element("Upload", Key=k, UploadId=i) for i, (k, _) in self.uploads.items()]
            return 200, element("ListMultipartUploadsResult", *found)
        if "uploads" in query:
            self.uploads[upload := uuid.uuid4().hex] = (key, {})
            return 200, element("InitiateMultipartUploadResult", UploadId=upload)
        if self.uploads.get(query["uploadId"], [None])[0] != key:
            return 404, element("Error", Code="NoSuchUpload")
        if request.command == "PUT":
            self.uploads[query["uploadId"]][1][query["partNumber"]] = request.body
            return 200, "", {"ETag": tag(request.body)}
        _, parts = self.uploads.pop(query["uploadId"])
        if request.command == "POST":
            named = re.findall(r"<PartNumber>(\d+)</PartNumber><ETag>.*?(\w{32})", request.body.decode())
            assert all(digest in tag(parts[number]) for number, digest in named)
            self.objects[key] = b"".join(parts[number] for number, _ in named)
        return 200, element("CompleteMultipartUploadResult")
