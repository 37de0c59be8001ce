# The manual's examples use curl: test_manual.py.
DEPS_TEST += curl iproute2 openssl
