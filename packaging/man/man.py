#!/usr/bin/env python3
"""sparkc(1): the text of sparkc.1.in with what the program says of itself and the table of settings.

usage: man.py SPARKC VERSION <roles/common/conf/keys.def >sparkc.1"""
import re, subprocess, sys
from pathlib import Path

SPARKC, VERSION = sys.argv[1:]


def roff(text):
    """Plain text: backslashes and hyphens as they are, no line taken for a request."""
    text = re.sub(r"^([.'])", r"\\&\1", text.replace("\\", "\\e").replace("-", "\\-").replace("`", "\\`"), flags=re.M)
    return re.sub(r"[^\x00-\x7f]", lambda m: f"\\[u{ord(m[0]):04X}]", text)  # troff does not read UTF-8


def usage(*words):
    return subprocess.run([SPARKC, *words, "--help"], capture_output=True, text=True, check=True).stdout.splitlines()


def sentence(text):
    return roff(text[0].upper() + text[1:]) + "."


def option(names, text):
    """-p, --port PORT: names in bold, what follows in italics; a variable that says the same goes to the end."""
    *flags, last = names.split(", ")
    word, _, value = last.partition(" ")
    head = ", ".join(f"\\fB{roff(f)}\\fR" for f in [*flags, word]) + (f" \\fI{roff(value)}\\fR" if value else "")
    text, _, variable = text.partition(" [")
    return f".TP\n{head}\n{roff(text)}." + (f"\nEnvironment variable: \\fB{roff(variable[:-1])}\\fR." if variable else "")


def options(command, lines, told):
    """The options of a command; a group of them that another has too is told once."""
    groups = [["", []]]
    for line in lines:
        m = re.match(r"\s+((?:-\w, )?--\S+(?: [A-Z=]+)?)\s+(.*)", line)
        if m:
            groups[-1][1].append(option(*m.groups()))
        elif line.endswith(":"):
            groups.append([line, []])
    for title, found in groups:
        text = "\n".join(found)
        first = told.setdefault(text, command) if title else command
        if title:
            yield f".PP\n{roff(title)}" + (f"\nthe same as for \\fBsparkc {first}\\fR." if first != command else "")
        if text and first == command:
            yield text


def command(name, what, told):
    out = [f".SS sparkc {name}"]
    lines = [] if name == "version" else usage(name)
    if lines:
        out.append(f".B {roff(lines[0].removeprefix('usage: '))}\n.PP")
    out.append(sentence(what))
    out += options(name, lines[3:], told)
    return "\n".join(out)


def main():
    told = {}
    commands = [command(*re.match(r"  (\w+) +(.*)", line).groups(), told) for line in usage() if re.match(r"  \w", line)]
    keys = re.findall(r'^SC_CONF\(\w+, "([^"]+)", \w+, (?:"([^"]*)"|NULL), "[^"]*", \w+, "((?:\\.|[^"\\])*)"', sys.stdin.read(), re.M)
    settings = [f".TP\n\\fB{roff(key)}\\fR" + (f" (default: {roff(default)})" if default else "") + f"\n{roff(text)}" for key, default, text in keys]
    text = (Path(__file__).parent / "sparkc.1.in").read_text()
    text = re.sub(r'^\.\\".*\n', "", text, flags=re.M)
    print(text.replace("@VERSION@", VERSION).replace("@COMMANDS@", "\n".join(commands)).replace("@SETTINGS@", "\n".join(settings)), end="")


main()
