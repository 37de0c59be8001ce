"""What the programs of the connectors in toy/ share."""

from pathlib import Path

from steps import spark


def path(name):
    return str(Path(name).resolve())


def read(name, source="shelf", **options):
    return spark.read.format(source).load(path(name), **options)


def write(frame, name, mode="append", source="shelf", **options):
    return frame.write.format(source).mode(mode).save(path(name), **options)


def calls(name):
    """Those that the connector has logged since the last look."""
    (log := Path(name, "log")).touch()
    lines = sorted(set(log.read_text().splitlines()))
    log.unlink()
    return lines


def checksum(frame):
    return tuple(frame.selectExpr("count(*)", "sum(crc32(string(struct(*))))").first())
