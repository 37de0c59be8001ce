"""No statement waits for a request for each of its files. `make request-chains` has all statements and 1,000 files."""

from request_chains import CASES, INSERT_ROW_LIMIT, measure_all

FILES = 90  # well above any chain, which a busy machine lengthens
SAMPLE = ["parquet/overwrite-dynamic", "csv/read", "delta-vectors/restore", "iceberg-v2-deletes/delete", "hdfs/insert"]


def exceeded(limits, files, least_requests):
    found = dict(measure_all(limits, files, len(limits)))
    assert all(sum(map(len, found[name])) >= least_requests for name in limits)
    return {name: len(rounds) for name, rounds in found.items() if len(rounds) > limits[name]}


def test_a_chain_has_fewer_requests_than_the_table_has_files():
    assert exceeded(dict.fromkeys(SAMPLE, FILES - 1), FILES, least_requests=FILES) == {}


def test_an_insert_of_one_row():
    limits = {name: INSERT_ROW_LIMIT for name in CASES if name.endswith("/insert-row")}
    assert exceeded(limits, 2, least_requests=2) == {}
