#!/usr/bin/env python3
"""The effect that the tables of roles/common/conf record for each setting agrees with the source code."""

import re
import sys

from reference import ROOT, generate, report

# These name keys only to validate a value, which does not make a setting act.
VALIDATION = re.compile(r"^static [^\n]*\b(check_changeable|check_word|is_\w+_item)\(.*?^}", re.M | re.S)
# It names the keys that a JAR's own JVM reads. Other applications must still be warned that they are ignored.
OF_JVM = re.compile(r"^bool sc_conf_acts_in_jvm\([^;\n]*{.*?^}", re.M | re.S)
# Strings that look like keys: prefixes, a property of Avro schemas, entries stored with the settings of a view,
# and entries in the summary of an Iceberg snapshot.
NOT_SETTINGS = re.compile(
    r".*\.$|spark\.(sql\.hive\.convert|sql\.catalyst\.type|sparkc\.cached|sparkc\.collation|watermarkDelayMs)$"
    r"|spark\.sql\.streaming\.(epochId|queryId)$|spark\.connect\.SparkConnectService$"
)
# Keys that are refused, that have no effect, or that roles/common/conf/catalogs.h judges.
OTHER_PREFIXES = {"spark.delta.logStore.", "spark.sql.codegen.", "spark.sql.catalog."}
# Properties of a job in an event log.
JOB_PROPERTIES = {"spark.job.description", "spark.job.tags", "spark.jobGroup.id", "spark.sql.execution.id"}


def source_code():
    """The product's code without comments, the tables of settings and the documentation tables."""
    skipped = {generate.KEYS, generate.SPARK_KEYS, generate.UNREGISTERED_KEYS, generate.USAGES, generate.ERRORS}
    skipped |= {generate.UNSUPPORTED_KEYS, generate.PROTECTIONS, *generate.MANAGER_KEYS}
    skipped.add("roles/driver/session/access/keys.def")  # who may set them
    for directory in "cmd", "include", "metrics", "net", "roles":
        for path in sorted((ROOT / directory).rglob("*")):
            if path.suffix in (".c", ".h", ".def", ".inc") and str(path.relative_to(ROOT)) not in skipped:
                text = OF_JVM.sub("", VALIDATION.sub("", path.read_text(encoding="utf-8")))
                tokens = rf"/\*.*?\*/|//[^\n]*|('(?:\\.|[^'\\])'|{generate.STRING})"
                yield re.sub(tokens, lambda m: m[1] or " ", text, flags=re.S)


SOURCE = "\n".join(source_code())
# A key is a whole string literal, or follows @ in a function's signature.
NAMED = set(re.findall(r'(?<=")spark\.[\w.]+(?=")|(?<=@)spark\.[\w.]+', SOURCE))
PREFIXES = {key for key in NAMED if key.endswith(".")}
SETTINGS = generate.read_settings()


def disagreement(key, effect, is_read):
    if is_read != (effect == "ACTS"):
        yield f"{key} is marked {effect}, but the source {'reads' if is_read else 'does not read'} it"


def a_registry_key_acts_exactly_if_the_source_uses_it():
    used = set(re.findall(r"\bSC_K_(\w+)", SOURCE))
    for row in generate.read_table(generate.KEYS):
        identifier, key, _, _, _, effect, _ = row.fields
        yield from disagreement(key, effect, identifier in used or key in NAMED)


def a_spark_key_acts_exactly_if_the_source_names_it():
    for row in generate.read_table(generate.SPARK_KEYS):
        key, _, _, _, effect, _ = row.fields
        yield from disagreement(key, effect, key in NAMED)


def every_key_that_the_source_names_is_in_a_table():
    for key in sorted(NAMED - JOB_PROPERTIES - {setting.key for setting in SETTINGS}):
        if not NOT_SETTINGS.match(key):
            yield f"{key} needs a row in {generate.KEYS}"


def every_prefix_in_the_source_has_a_key_that_acts():
    """Keys that the source puts together escape the check above, and a user would be told that they have no effect."""
    acting = [setting.key for setting in SETTINGS if setting.effect == "ACTS"]
    for prefix in sorted(key for key in PREFIXES - OTHER_PREFIXES if not key.startswith("spark.hadoop.")):
        if not any(key.startswith(prefix) or prefix in (f"{key}.", key.removesuffix("*")) for key in acting):
            yield f"{prefix}* needs a row in {generate.UNREGISTERED_KEYS}"


def the_source_names_every_unregistered_key():
    for row in (row for row in generate.read_untyped_settings() if row.macro == "SC_UNREGISTERED"):
        key = row.fields[0].removesuffix("*")
        is_joined = any(key.startswith(prefix) and f'"{key.removeprefix(prefix)}' in SOURCE for prefix in PREFIXES)
        if key not in NAMED and f'"{key}"' not in SOURCE and not is_joined:
            yield f"{key} is not read any more"


def the_source_names_no_unsupported_key():
    for row in (row for row in generate.read_untyped_settings() if row.macro == "SC_UNSUPPORTED"):
        key, _, effect, _ = row.fields
        yield from disagreement(key, effect, key in NAMED)


def every_key_has_one_row_and_a_description_if_it_acts():
    keys = [setting.key for setting in SETTINGS]
    for setting in SETTINGS:
        if keys.count(setting.key) > 1:
            yield f"{setting.key} has several rows"
        if setting.effect == "ACTS" and not setting.description:
            yield f"{setting.key} has no description"


def a_default_in_the_source_is_that_of_the_table():
    defaults = {setting.key: setting.default for setting in SETTINGS}
    for key, default in re.findall(r'"(spark\.[\w.]+)",\s*(true|false)\)', SOURCE):
        if defaults.get(key) != default:
            yield f"the source takes {key} to be {default} by default, and its row {defaults.get(key)}"


sys.exit(
    report(
        a_default_in_the_source_is_that_of_the_table,
        a_registry_key_acts_exactly_if_the_source_uses_it,
        a_spark_key_acts_exactly_if_the_source_names_it,
        every_key_that_the_source_names_is_in_a_table,
        every_prefix_in_the_source_has_a_key_that_acts,
        the_source_names_every_unregistered_key,
        the_source_names_no_unsupported_key,
        every_key_has_one_row_and_a_description_if_it_acts,
    )
)
