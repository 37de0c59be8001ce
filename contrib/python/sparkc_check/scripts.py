"""Spark's command lines in shell scripts, and files of settings."""

from __future__ import annotations

import re
from collections.abc import Iterator

from . import java
from .project import HOLE, Place, Project, Severity

Word = tuple[str, Place]
LAUNCHER = re.compile(r"(.*/)?(spark[23]?-(submit|sql|shell)|pyspark)")
# Before a command's name; any other word makes it an argument, as in `pip install pyspark`.
PREFIX = re.compile(r"\w+=.*|-.*|\d+\w?|exec|time|nohup|nice|sudo|env|timeout|if|then|else|do|!|\{|RUN|CMD", re.DOTALL)
TOKEN = re.compile(
    r"""(?P<blank>[ \t]+|\\\n) | (?P<comment>\#[^\n]*) | (?P<end>[\n;|&()`])
    | (?P<word>(?:'[^']*' | "(?:\\.|[^"\\])*" | \$\([^()\n]*\) | \$\{[^{}\n]*\} | \\[^\n] | [^\s;|&()`'"\\])+) | .""",
    re.VERBOSE | re.DOTALL,
)
PART = re.compile(r"""'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)|([^'"\\]+)""", re.DOTALL)
EXPANSION = re.compile(r"\$\{([^{}]*)\}|\$(\w+|[@*])|\$\([^()]*\)|\{\{[^{}]*\}\}")
SETTINGS = {"--packages": "spark.jars.packages", "--jars": "spark.jars"}
JVM_OPTIONS = ("--class", "--driver-library-path")
THRIFT_SERVER = (
    "sparkc's Thrift server stays in the foreground, and refuses other users unless they have a token or a ticket.",
    "Run `sparkc thriftserver` with the same options, and create users with `sparkc token --user`.",
)
# The severity, the rule, the message and the remedy.
OTHER_COMMANDS: dict[str, tuple[Severity, str, str, str]] = {
    "start-thriftserver.sh": ("warning", "submit", *THRIFT_SERVER),
}
WORD_MAX = 1 << 16


def is_launcher(word: str) -> bool:
    return len(word) < 4096 and bool(LAUNCHER.fullmatch(word))


def _expand(word: str, variables: dict[str, str]) -> str:
    def expand(text: str) -> str:
        return EXPANSION.sub(lambda m: variables.get(m[1] or m[2], HOLE), text.replace("\\\n", ""))

    if len(word) > WORD_MAX or word.count("$") > 256:
        return HOLE
    parts = [single + expand(double) + escaped + expand(bare) for single, double, escaped, bare in PART.findall(word)]
    return "".join(parts) if sum(map(len, parts)) <= WORD_MAX else HOLE


def _commands(text: str, place: Place) -> Iterator[list[Word]]:
    words: list[Word] = []
    variables: dict[str, str] = {}
    line = place.line
    for token in TOKEN.finditer(text + "\n"):
        if token.lastgroup == "word":
            word = _expand(token[0], variables)
            is_split = re.fullmatch(r"\$\{?\w+\}?", token[0])
            words += [(part, place._replace(line=line)) for part in (word.split() if is_split else [word])]
        elif token.lastgroup == "end" and words:
            name, equals, value = words[-1][0].partition("=")
            if equals and (len(words) == 1 or words[0][0] in ("export", "local", "readonly")):
                variables[name] = HOLE if name in variables else value  # which of them holds is not known
            yield words
            words = []
        line += token[0].count("\n")


def read_shell(project: Project, text: str, place: Place) -> None:
    for words in _commands(text, place):
        for i, (word, _) in enumerate(words):
            if is_launcher(word) and (word.endswith("-submit") or all(PREFIX.fullmatch(w) for w, _ in words[:i])):
                if words[0][0] not in ("echo", "which", "command", "type", "ln", "cp", "chmod"):
                    read_command(project, words[i:])
                break
            if (refusal := OTHER_COMMANDS.get(word.rpartition("/")[2])) and all(
                PREFIX.fullmatch(w) for w, _ in words[:i]
            ):
                project.add(words[i][1], *refusal)


def _option(project: Project, name: str, value: str, place: Place, runs_jvm: bool) -> None:
    text = project.engine.submit_options[name].help
    if name in ("--conf", "-c"):
        key, _, value = value.partition("=")
        project.use("setting", place, key, value)
    elif name == "--jars" and runs_jvm:
        for path in filter(None, map(str.strip, value.split(","))):
            project.use("required_jar", place, path)
    elif name in JVM_OPTIONS and not runs_jvm:
        project.add(place, "warning", "submit", f"{name} is ignored: the driver is not a JVM.", "Remove it.")
    elif name in SETTINGS:
        project.use("setting", place, SETTINGS[name], value)
    elif text.startswith("ignored: "):
        project.add(place, "warning", "submit", f"{name} is {text}.", "Remove it.")
    elif name == "--driver-java-options":
        for key, _, setting in (word.partition("=") for word in value.split()):
            if key.startswith("-Dspark."):
                project.use("setting", place, key[2:], setting)
            elif key != HOLE and f"{key}=" not in text and not runs_jvm:
                uses = "JARs, packages and ${system:NAME}"
                message = f"{key} in {name} is ignored except for {uses}: the driver is not a JVM."
                project.add(place, "warning", "submit", message, "Remove it if the job has none.")


def read_command(project: Project, words: list[Word]) -> None:
    """The first word is one of Spark's commands."""
    given: list[tuple[str, str, Place]] = []
    application = _read_words(project, words, given)
    runs_jvm = words[0][0].endswith("-shell") or application.endswith(".jar")
    if runs_jvm:
        java.require_runtime(project, words[0][1])
    for name, value, place in given:
        _option(project, name, value, place, runs_jvm or (not application and name in JVM_OPTIONS))


def _read_words(project: Project, words: list[Word], given: list[tuple[str, str, Place]]) -> str:
    """Adds the options to `given`. Returns the application, if it is known."""
    program, options = words[0][0], project.engine.submit_options
    rest = iter(words[1:])
    for word, place in rest:
        name, equals, value = word.partition("=")
        if name in options:
            takes_next = options[name].takes_value and not equals
            given.append((name, next(rest, (HOLE, place))[0] if takes_next else value, place))
        elif program.endswith("-sql"):
            if word == "-e":
                text, place = next(rest, ("", place))
                project.use("sql", place, text)
            elif word.endswith((".sql", ".hql")):
                project.spark_sql_files.add(word.rpartition("/")[2])
        elif word.endswith(".jar"):
            project.use("required_jar", place, word)
            return word
        elif word.endswith(".R"):
            project.add(place, "blocker", "submit", f"sparkc does not run {word}: it has no R.", "Port it to PySpark.")
            return word
        elif word == HOLE:
            project.add(place, "unchecked", "submit", "A part of the command line is computed.")
        elif not program.endswith("-submit") or not word.startswith("-") or word in ("--help", "-h", "--version"):
            return word
        elif HOLE not in name:
            message = f"`sparkc submit` has no option {name}."
            project.add(place, "blocker", "submit", message, "Remove it; `sparkc submit --help` lists the options.")
            break
    return ""


def read_properties(project: Project, text: str, path: str) -> None:
    """Only keys of Spark count, since any Java program may have such a file."""
    lines = enumerate(text.split("\n"), 1)
    for number, line in lines:
        parts = [line.strip()]
        while not parts[0].startswith(("#", "!")) and (len(parts[-1]) - len(parts[-1].rstrip("\\"))) % 2:
            parts[-1:] = [parts[-1][:-1], next(lines, (0, ""))[1].strip()]
        if found := re.fullmatch(r"(spark\.[^\s=:]+)\s*[=:]?\s*(.*)", "".join(parts)):
            value = re.sub(r"\\(.)", r"\1", EXPANSION.sub(HOLE, found[2]))
            project.use("setting", Place(path, 0, number), found[1], value)
