"""SQL text as a tree, in two dialects at once, and the ways to make it smaller."""

SPARK, DUCK = 0, 1


class Node:
    """Text with {0}, {1} … for its arguments; `type` says what may stand in its place."""
    __slots__ = ("type", "texts", "args")

    def __init__(self, type, spark, duck=None, args=()):
        self.type, self.texts, self.args = type, (spark, duck or spark), tuple(args)

    def text(self, dialect):
        return self.texts[dialect].format(*(a.text(dialect) for a in self.args)) if self.args else self.texts[dialect]

    def having(self, args):
        return Node(self.type, *self.texts, args)

    def named(self, name):
        """A subquery of one column, with a name for that."""
        return Node(None, *(t.replace("{0}", f"{{0}} AS {name}") for t in self.texts), self.args)

    def cuts(self):
        """What is smaller and may stand here: nothing, an argument of the same type, a literal."""
        if self.type == "option":
            if self.texts[SPARK]: yield Node("option", "")
            return
        yield from (a for a in self.args if a.type == self.type)
        if self.type in LITERALS and self.texts[SPARK] != LITERALS[self.type] and (self.args or "." in self.texts[SPARK]):
            yield Node(self.type, LITERALS[self.type])


class List(Node):
    """Things with a separator between them: some may go. Without any, the head goes as well."""
    __slots__ = ("head", "least")

    def __init__(self, head, separator, args, least=0):
        super().__init__(None, separator, None, args)
        self.head, self.least = head, least

    def text(self, dialect):
        return self.head + self.texts[dialect].join(a.text(dialect) for a in self.args) if self.args else ""

    def having(self, args):
        return List(self.head, self.texts[SPARK], args, self.least)

    def cuts(self):
        if len(self.args) <= self.least: return
        if not self.least and len(self.args) > 1: yield self.having(())
        for i in range(len(self.args)):
            yield self.having(self.args[:i] + self.args[i + 1:])


LITERALS = {"i32": "1", "int": "1", "long": "1", "bool": "true", "str": "'a'"}


def smaller(node):
    """Trees with one cut, those that lose much first."""
    yield from node.cuts()
    for i, a in sorted(enumerate(node.args), key=lambda p: -size(p[1])):
        for s in smaller(a):
            yield node.having(node.args[:i] + (s,) + node.args[i + 1:])


def size(node):
    return 1 + sum(map(size, node.args))


def minimise(node, fails, tries=400):
    """The smallest tree found for which `fails` still holds."""
    again = True
    while again and tries > 0:
        again = False
        for s in smaller(node):
            tries -= 1
            if fails(s):
                node, again = s, True
                break
            if tries <= 0: break
    return node
