# test_warehouse.py kills a commit at each of its system calls.
DEPS_TEST += strace
