"""Runs one SparkSubmitOperator as a worker of Airflow would, without a scheduler. SIGTERM stops the task.

usage: task.py CONNECTION ARGUMENTS, both in JSON. The last line is "task succeeded", "task failed" or "task killed".
"""

import json
import logging
import os
import signal
import sys
import traceback

os.environ["AIRFLOW_CONN_SPARK_DEFAULT"] = sys.argv[1]

from airflow.providers.apache.spark.operators.spark_submit import SparkSubmitOperator


def end(outcome):
    print(f"task {outcome}", flush=True)
    os._exit(0)


def main():
    logging.basicConfig(level=logging.INFO, stream=sys.stdout)
    operator = SparkSubmitOperator(task_id="job", **json.loads(sys.argv[2]))

    def on_signal(*_):
        operator.on_kill()
        end("killed")

    signal.signal(signal.SIGTERM, on_signal)
    try:
        operator.execute({})
    except Exception:
        traceback.print_exc(file=sys.stdout)
        end("failed")
    end("succeeded")


if __name__ == "__main__":
    main()
