# promtool and a server that scrapes the cluster: test_metrics.py.
DEPS_TEST += prometheus
