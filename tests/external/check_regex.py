"""Compares sparkc's regular expressions with java.util.regex of JDK 17 on generated patterns and subjects.

Every match and every group must agree, with PCRE2 and without it, and so must the verdict on a pattern's syntax.
`--record` rewrites the subset that `make test` replays.
"""

import argparse
import os
import random
import re
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TEST = "tests/unit/roles/common/value/test_regex"
RECORDED = ROOT / "tests/unit/roles/common/value/regex_recorded.txt"

# Only characters whose properties are the same in Unicode 13, which JDK 17 has, and in later versions.
ALPHABETS = [
    "ab",
    "abc",
    "abAB1_ -",
    "ab\r\n\n",
    "a \r\n\x85\u2028\u2029\x0b\t",
    "aéÉ e\u0301_1",
    "kKsSiI\u212a\u017f\u0130\u0131ßẞ",
    "σςΣǅǆǄµμÿŸåÅ\u212b",
    "ab😀𐐀𐐨\ufffd",
    "a1٣中あЖж€\xa0\u3000.,",
    "a-]^&[\\#$ \x00",
    "a\u0301\u200d👩🇩🇪\u1100\u1161각\r\n",
]
CATEGORIES = "L Lu Ll Lt Lm Lo M Mn Mc Me N Nd Nl No Z Zs Zl Zp C Cc Cf Co Cs Cn P Pd Ps Pe Pc Po Pi Pf S Sm Sc Sk So"
POSIX = "Lower Upper ASCII Alpha Digit Alnum Punct Graph Print Blank Cntrl XDigit Space LC LD L1 all"
JAVA = (
    "LowerCase UpperCase TitleCase Alphabetic Ideographic Digit Defined Letter LetterOrDigit JavaIdentifierStart "
    "JavaIdentifierPart UnicodeIdentifierStart UnicodeIdentifierPart IdentifierIgnorable SpaceChar Whitespace "
    "ISOControl Mirrored"
)
BINARY = (
    "Alphabetic Assigned Control HexDigit Hex_Digit Ideographic JoinControl Join_Control Letter Lowercase Uppercase "
    "Titlecase NoncharacterCodePoint Noncharacter_Code_Point Punctuation WhiteSpace White_Space Word Emoji"
)
SCRIPTS = (
    "Latin Greek Cyrillic Han Hiragana Arabic Common Inherited Deseret Latn Hani Zyyy Unknown Old_Italic Jpan Hrkt"
)
BLOCKS = (
    "BasicLatin|Basic Latin|BASIC_LATIN|Latin-1Supplement|LATIN_1_SUPPLEMENT|Greek|Greek and Coptic|Cyrillic|Arabic|"
    "CJKUnifiedIdeographs|CJK_Unified_Ideographs|CombiningDiacriticalMarks|Emoticons|Hiragana|HighSurrogates|"
    "LowSurrogates|LatinExtended-A|GeneralPunctuation|Specials|CyrillicSupplementary|Combining Marks for Symbols|"
    "HangulSyllables|PrivateUseArea|Surrogates_Area|ASCII|CJK|Nowhere"
)
PROPERTIES = [
    *(prefix + name for name in f"{CATEGORIES} {POSIX}".split() for prefix in ("", "Is", "gc=")),
    *(prefix + name for name in JAVA.split() for prefix in ("java", "Isjava")),
    *(prefix + name for name in BINARY.split() for prefix in ("Is", "")),
    *(prefix + name for name in SCRIPTS.split() for prefix in ("Is", "sc=", "script=", "")),
    *(prefix + name for name in BLOCKS.split("|") for prefix in ("In", "blk=")),
]
ESCAPED_CHARS = (
    r"\t \n \r \f \e \a \x61 \x{62} \x{1F600} \u0061 \u00e9 \0141 \012 \0400 \cJ \cM \. \- \\ \] \& \é \uD83D\uDE00 "
    r"\uD83D \uDE00 \Qa\E \Q.b\E \Q1\E \Q\E"
).split() + [r"\N{LATIN SMALL LETTER A}", r"\N{ grinning face }", r"\N{LINE FEED (LF)}"]
RANGES = (
    r"a-b a-z A-Z 0-9 Z-a à-ÿ α-ω \x00-\x7f \u0000-\uFFFF \uD800-\uDFFF \uD83C-\uDBFF\uDC00-\uDFFF 𐐀-𐐧 \t-\v".split()
)
CLASS_ESCAPES = r"\d \D \w \W \s \S \h \H \v \V \pL \PL".split()
ASSERTIONS = r"^ $ ^ $ \b \B \b \A \z \Z \G".split()
FLAGS = "i i iu m m s d md x U iU -i u ms i-u -U".split()
QUANTIFIERS = "* + ? * + ? {2} {0} {1} {0,1} {0,2} {1,2} {2,3} {1,} {2,}".split()
FRAGMENTS = [
    *"()[]{}|*+?^$.\\-&#,:<>=! \n012abkpxuQE",
    "(?",
    "(?<",
    "[^",
    "&&",
    "\\Q",
    "\\E",
    "(?x)",
    "(*",
    "[:",
    "(?P",
    "\\K",
]

# Not compared: (?c) is unsupported, and Java may accept && without an operand only to throw NullPointerException later.
EXCLUDED = re.compile(r"\(\?[\w\s-]*c|&&(\s|\\Q\\E)*[]&]")


class Generator:
    """One pattern, and subjects over the same few characters."""

    def __init__(self, rng):
        self.rng = rng
        self.alphabet = rng.choice(ALPHABETS[:3] if rng.random() < 0.4 else ALPHABETS)
        self.groups = 0

    def literal(self):
        c = self.rng.choice(self.alphabet)
        return "\\" + c if c in "[\\^$" and self.rng.random() < 0.8 else c

    def class_escape(self):
        if self.rng.random() < 0.7:
            return self.rng.choice(CLASS_ESCAPES)
        name = self.rng.choice(PROPERTIES)
        if self.rng.random() < 0.1:
            name = name[:2] + self.rng.choice([str.lower, str.upper])(name[2:])
        return f"\\{self.rng.choice('pP')}{{{name}}}"

    def brackets(self, depth):
        makers = [
            self.literal,
            self.class_escape,
            lambda: self.rng.choice(RANGES),
            lambda: self.rng.choice(ESCAPED_CHARS),
            lambda: "-",
            lambda: "&&" + self.brackets(depth - 1),
            lambda: "&&" + self.literal(),
            lambda: self.brackets(depth - 1),
        ]
        weights = [8, 3, 3, 1, 1] + [1 if depth > 0 else 0] * 3
        items = "".join(make() for make in self.rng.choices(makers, weights, k=self.rng.randint(1, 4)))
        return f"[{self.rng.choice(['', '', '^'])}{items}]"

    def group(self, depth):
        opening = self.rng.choice(["", "", "", "?:", "?:", "?>", "?=", "?!", "?<=", "?<=", "?<!", "name", "flags"])
        self.groups += opening in ("", "name")
        opening = {"name": f"?<g{self.groups}>", "flags": f"?{self.rng.choice(FLAGS)}:"}.get(opening, opening)
        return f"({opening}{self.alternatives(depth - 1)})"

    def backreference(self):
        number = self.rng.randint(1, self.groups + 1)
        return f"\\k<g{number}>" if self.rng.random() < 0.05 else f"\\{number}"

    def term(self, depth):
        makers = {
            self.literal: 30,
            lambda: ".": 6,
            self.class_escape: 6,
            lambda: self.brackets(2): 8,
            lambda: self.rng.choice(ESCAPED_CHARS): 2,
            lambda: self.rng.choice(ASSERTIONS): 8,
            lambda: self.rng.choice([r"\R", r"\R", r"\X"]): 2,
            lambda: self.group(depth): 22 if depth > 0 else 0,
            self.backreference: 3 if self.groups else 0,
        }
        atom = self.rng.choices(list(makers), list(makers.values()))[0]()
        if self.rng.random() < 0.35:
            atom += self.rng.choice(QUANTIFIERS) + self.rng.choice(["", "", "", "?", "+"])
        return atom + (f"(?{self.rng.choice(FLAGS)})" if self.rng.random() < 0.02 else "")

    def alternatives(self, depth):
        count = self.rng.choices([1, 2, 3, 10], [70, 22, 6, 2 if depth < 2 else 0])[0]
        lengths = self.rng.choices([0, 1, 2, 3, 4], [1, 10, 9, 5, 2], k=count)
        return "|".join("".join(self.term(depth) for _ in range(length)) for length in lengths)

    def pattern(self):
        flags = f"(?{self.rng.choice(FLAGS)})" if self.rng.random() < 0.4 else ""
        text = flags + self.alternatives(self.rng.randint(0, 3))
        while self.rng.random() < 0.15:
            at = self.rng.randint(0, len(text))
            text = text[:at] + self.rng.choice(FRAGMENTS) + text[at + self.rng.randint(0, 1) :]
        return text

    def subject(self):
        return "".join(self.rng.choices(self.alphabet, k=self.rng.randint(0, 10)))


def generated_pairs(seed, count):
    rng = random.Random(seed)
    for _ in range(count // 4):
        generator = Generator(rng)
        pattern = generator.pattern()
        if EXCLUDED.search(pattern):
            continue
        for _ in range(4):
            yield pattern, generator.subject()


def property_pairs():
    sample = (
        "".join(map(chr, range(0xAA)))
        + "".join(ALPHABETS)
        + "ⅧⅷⒶ²（）«»\u0903\u20dd\ue000\u0378\ufffe\u180e\u2007Ａ‿ʰⸯ"
    )
    for name in PROPERTIES:
        for flags in ("", "(?i)", "(?U)"):
            yield f"{flags}\\p{{{name}}}+", sample


def large_pairs(seed):
    rng = random.Random(seed)
    words = ["".join(rng.choices("abcdefgh", k=rng.randint(3, 12))) for _ in range(8000)]
    text = " ".join(rng.choice(words) + rng.choice(["", "x", "é"]) for _ in range(60))
    yield "|".join(words), text
    yield "(?i)\\b(" + "|".join(words) + ")\\b", text.upper()
    yield "(a+)+b", "a" * 200
    yield r"^(\w+\s?)*$", "some words " * 30 + "!"
    yield r'"(?:[^"\\]|\\.)*"', '"' + 'ab\\"' * 200 + '"'
    yield "(?s)a.*?b", "a" + "x\n" * 1_000_000 + "b"
    yield "(?:ab)*c", "ab" * 500_000 + "c"
    yield "a{70000}", "a" * 70001
    yield r"\X", "".join(rng.choices(ALPHABETS[-1], k=2000))


def ask_java(pairs):
    lines = "".join(f"{pattern.encode().hex()} {subject.encode().hex()}\n" for pattern, subject in pairs)
    command = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", str(Path(__file__).with_name("RegexOracle.java"))]
    done = subprocess.run(command, input=lines, stdout=subprocess.PIPE, text=True, check=True, timeout=1800)
    return done.stdout.split()


def escape(text):
    return re.sub("[\x00-\x1f%\x7f]", lambda m: f"%{ord(m[0]):02x}", text)


def write_cases(path, pairs):
    """Returns their number."""
    answers = zip(pairs, ask_java(pairs), strict=True)
    lines = [f"{escape(p)}\t{escape(s)}\t{answer}\n" for (p, s), answer in answers if answer != "skip"]
    path.write_text("".join(lines), encoding="utf-8")
    return len(lines)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--pairs", type=int, default=100_000)
    parser.add_argument("--record", action="store_true")
    arguments = parser.parse_args()
    if arguments.record:
        write_cases(RECORDED, list(generated_pairs(arguments.seed, 8_000))[::4])
        return 0
    pairs = [*generated_pairs(arguments.seed, arguments.pairs), *property_pairs(), *large_pairs(arguments.seed)]
    with tempfile.TemporaryDirectory() as directory:
        cases = Path(directory) / "cases.txt"
        count = write_cases(cases, pairs)
        program = Path(os.environ.get("SC_BUILD", ROOT / "build")) / TEST
        status = subprocess.run([program, cases], check=False, timeout=1800).returncode
    print(f"{'not ok' if status else 'ok'} {count} patterns and subjects agree with Java (seed {arguments.seed})")
    return 1 if status else 0


if __name__ == "__main__":
    sys.exit(main())
