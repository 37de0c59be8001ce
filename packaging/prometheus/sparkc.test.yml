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
  - interval: 1m # a failover, and later the loss of the recovery store
    input_series:
      - {series: 'sparkc_master_leader{instance="a"}', values: '1 1 0 0 0 0 0 0 0 0'}
      - {series: 'sparkc_master_leader{instance="b"}', values: '0 0 0 1 1 1 0 0 0 0'}
    alert_rule_test:
      - {eval_time: 2m, alertname: SparkcNoLeader}
      - {eval_time: 5m, alertname: SparkcNoLeader}
      - eval_time: 8m
        alertname: SparkcNoLeader
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No master leads
              description: Running queries continue, but no application can start. Check the masters' logs and their recovery store.
  - interval: 1m # a is in trouble; b is busy with a fast disk; c has a slow disk that nobody waits for
    input_series:
      - {series: 'sparkc_executor_disk_request_latency_seconds_sum{worker_id="a"}', values: '0+120x40'}
      - {series: 'sparkc_executor_disk_request_latency_seconds_count{worker_id="a"}', values: '0+600x40'}
      - {series: 'sparkc_executor_off_cpu_seconds_total{worker_id="a", cause="disk"}', values: '0+100x40'}
      - {series: 'sparkc_executor_disk_request_latency_seconds_sum{worker_id="b"}', values: '0+120x40'}
      - {series: 'sparkc_executor_disk_request_latency_seconds_count{worker_id="b"}', values: '0+90000x40'}
      - {series: 'sparkc_executor_off_cpu_seconds_total{worker_id="b", cause="disk"}', values: '0+100x40'}
      - {series: 'sparkc_executor_disk_request_latency_seconds_sum{worker_id="c"}', values: '0+1x40'}
      - {series: 'sparkc_executor_disk_request_latency_seconds_count{worker_id="c"}', values: '0+2x40'}
      - {series: 'sparkc_executor_off_cpu_seconds_total{worker_id="c", cause="disk"}', values: '0+1x40'}
      - {series: 'sparkc_executor_off_cpu_seconds_total{worker_id="c", cause="other"}', values: '0+600x40'}
      - {series: 'sparkc_executor_tcp_retransmits_total{worker_id="a"}', values: '0+6000x40'}
      - {series: 'sparkc_executor_tcp_retransmits_total{worker_id="b"}', values: '0+60x40'}
      - {series: 'sparkc_executor_major_page_faults_total{worker_id="a"}', values: '0+12000x40'}
      - {series: 'sparkc_executor_major_page_faults_total{worker_id="b"}', values: '0 90000x39'}
      - {series: 'sparkc_master_worker_pressure{worker_id="a"}', values: '2x40'}
      - {series: 'sparkc_master_worker_pressure{worker_id="b"}', values: '0.9x40'}
    alert_rule_test:
      - eval_time: 35m
        alertname: SparkcSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, worker_id: a}
            exp_annotations:
              summary: Disk requests on a take 200ms on average
              description: Executors are waiting for a disk that is saturated or failing.
      - eval_time: 35m
        alertname: SparkcRetransmits
        exp_alerts:
          - exp_labels: {severity: warning, worker_id: a}
            exp_annotations:
              summary: Executors on a keep retransmitting TCP segments
              description: The host's link is losing packets.
      - eval_time: 35m
        alertname: SparkcMajorFaults
        exp_alerts:
          - exp_labels: {severity: warning, worker_id: a}
            exp_annotations:
              summary: Executors on a keep faulting pages in from disk
              description: The host is short of memory. Reduce the worker's --memory or the other load on the machine.
      - eval_time: 35m
        alertname: SparkcWorkerPressure
        exp_alerts:
          - exp_labels: {severity: warning, worker_id: a}
            exp_annotations: {summary: a is overloaded, description: New executors go to other workers while those have room.}
  - interval: 1m # the only master comes late, and goes away
    input_series:
      - {series: 'sparkc_master_leader{instance="a"}', values: '_ _ _ 1 1 1 stale'}
    alert_rule_test:
      - eval_time: 2m
        alertname: SparkcNoMaster
        exp_alerts: &no_master
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No master answers
              description: No application can start, and workers may not be monitored. Check the masters and the discovery URL.
      - {eval_time: 5m, alertname: SparkcNoMaster}
      - {eval_time: 8m, alertname: SparkcNoMaster, exp_alerts: *no_master}
