# promtool test rules: when alerts fire, and when not.
rule_files: [sparkc.rules.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="sparkc", instance="a"}', values: '1 0 0 0 0'}
      - {series: 'up{job="sparkc", instance="b"}', values: '1 0 1 0 1'}
      - {series: 'sparkc_worker_failed_executors_total{instance="a"}', values: '0+1x30'}
      - {series: 'sparkc_worker_failed_executors_total{instance="b"}', values: '7x30'}
      - {series: 'sparkc_executor_run_queue_wait_seconds_total{app_id="app-1", executor_id="0"}', values: '0+80x30'}
      - {series: 'sparkc_executor_cpu_seconds_total{app_id="app-1", executor_id="0"}', values: '0+40x30'}
    alert_rule_test:
      - eval_time: 4m
        alertname: SparkcDown
        exp_alerts:
          - exp_labels: {severity: critical, job: sparkc, instance: a}
            exp_annotations: {summary: a is down}
      - eval_time: 30m
        alertname: SparkcExecutorsFail
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations: {summary: Executors are failing repeatedly on a, description: Check the executors' stderr files in the worker's work directory.}
      - eval_time: 30m
        alertname: SparkcExecutorsStarve
        exp_alerts:
          - exp_labels: {severity: warning, app_id: app-1, executor_id: "0"}
            exp_annotations:
              summary: Executor app-1/0 spends more time waiting for a CPU than running
              description: The machine's CPUs are oversubscribed. Reduce the worker's --cores or the other load on the machine.
