"""Sends added files and broadcast variables to the server, as artifacts of a session."""

from __future__ import annotations

import os
import shutil
import tempfile
import zlib
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

from sparkc.base import files

if TYPE_CHECKING:  # the Connect client loads while the server starts
    from .client import Client

CHUNK_BYTES = 1 << 20  # PySpark's own 32 KiB take several times as long


def _requests(client: Client, name: str, path: str) -> Iterator[Any]:
    from pyspark.sql.connect.proto import AddArtifactsRequest

    size = os.path.getsize(path)
    n_chunks = max(1, -(-size // CHUNK_BYTES))
    with open(path, "rb") as file:
        for i in range(n_chunks):
            data = file.read(CHUNK_BYTES)
            chunk = {"data": data, "crc": zlib.crc32(data)}
            begin = {"name": name, "total_bytes": size, "num_chunks": n_chunks, "initial_chunk": chunk}
            payload = {"chunk": chunk} if i else {"begin_chunk": begin}
            user = {"user_id": client._user_id}
            yield AddArtifactsRequest(session_id=client._session_id, user_context=user, **payload)


def upload(client: Client, name: str, path: str) -> None:
    import grpc

    try:
        response = client._stub.AddArtifacts(_requests(client, name, path), metadata=client._builder.metadata())
    except grpc.RpcError as error:
        client._handle_error(error)
    if not response.artifacts[0].is_crc_successful:
        raise OSError(f"{path} was damaged on its way to the server. Add it again.")


def _upload_directory(client: Client, kind: str, name: str, path: str) -> None:
    """A directory of modules becomes a zip file, from which Python imports; another becomes an archive."""
    with tempfile.TemporaryDirectory(dir=files.private_directory()) as temporary:
        packed = os.path.join(temporary, "packed")
        if kind == files.MODULES:
            upload(client, f"{kind}/{name}.zip", shutil.make_archive(packed, "zip", path))
        else:
            upload(client, f"{files.ARCHIVES}/directory#{name}", shutil.make_archive(packed, "tar", path))


def upload_files(client: Client) -> None:
    """Those that the client's session lacks."""
    for kind, name, path in list(files.artifacts):
        if (kind, name) in client.uploaded:
            continue
        if os.path.isdir(path):
            _upload_directory(client, kind, name, path)
        else:
            upload(client, f"{kind}/archive#{name}" if kind == files.ARCHIVES else f"{kind}/{name}", path)
        client.uploaded.add((kind, name))


def upload_new_files(clients: Iterable[Client]) -> None:
    """What the server refuses is forgotten, or every later upload would fail too."""
    for client in clients:
        try:
            if not client.is_closed:
                upload_files(client)
        except Exception:
            files.artifacts[:] = [entry for entry in files.artifacts if entry[:2] in client.uploaded]
            raise
