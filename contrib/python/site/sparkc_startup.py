"""The PYTHONSTARTUP file of `sparkc shell`. It runs in the shell's namespace."""

__import__("sparkc.shell").shell.start(globals())
