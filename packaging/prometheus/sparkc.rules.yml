groups:
  - name: sparkc
    rules:
      - alert: SparkcDown
        expr: up{job="sparkc", sparkc_role!="driver"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is down'
      - alert: SparkcNoMaster # without one, service discovery may have no targets that could be down
        expr: absent(sparkc_master_leader)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No master answers
          description: No application can start, and workers may not be monitored. Check the masters and the discovery URL.
      - alert: SparkcWorkerWithoutMaster
        expr: sparkc_worker_registered == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Worker {{ $labels.instance }} is not registered with a master'
          description: Running queries continue, but new applications cannot use this worker.
      - alert: SparkcWorkersLost
        expr: sparkc_master_workers{state="dead"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} workers are dead'
      - alert: SparkcApplicationsWait
        expr: sparkc_master_applications{state="waiting"} > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value }} applications have been waiting for cores or memory for 15 minutes'
      - alert: SparkcExecutorsFail
        expr: increase(sparkc_worker_failed_executors_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: 'Executors are failing repeatedly on {{ $labels.instance }}'
          description: Check the executors' stderr files in the worker's work directory.
      - alert: SparkcWrongKey
        expr: increase(sparkc_rpc_refused_connections_total{reason="key"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is rejecting connections that use the wrong cluster key'
      - alert: SparkcExecutorsStarve
        expr: rate(sparkc_executor_run_queue_wait_seconds_total[5m]) > rate(sparkc_executor_cpu_seconds_total[5m]) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Executor {{ $labels.app_id }}/{{ $labels.executor_id }} spends more time waiting for a CPU than running'
          description: The machine's CPUs are oversubscribed. Reduce the worker's --cores or the other load on the machine.
      - alert: SparkcNoLeader
        expr: max(sparkc_master_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No master leads
          description: Running queries continue, but no application can start. Check the masters' logs and their recovery store.
      - alert: SparkcSlowDisk
        expr: >-
          sum by (worker_id) (rate(sparkc_executor_disk_request_latency_seconds_sum[5m]))
          / sum by (worker_id) (rate(sparkc_executor_disk_request_latency_seconds_count[5m])) > 0.1
          and sum by (worker_id) (rate(sparkc_executor_off_cpu_seconds_total{cause="disk"}[5m])) > 0.5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Disk requests on {{ $labels.worker_id }} take {{ $value | humanizeDuration }} on average'
          description: Executors are waiting for a disk that is saturated or failing.
      - alert: SparkcRetransmits
        expr: sum by (worker_id) (rate(sparkc_executor_tcp_retransmits_total[5m])) > 50
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Executors on {{ $labels.worker_id }} keep retransmitting TCP segments'
          description: The host's link is losing packets.
      - alert: SparkcMajorFaults
        expr: sum by (worker_id) (rate(sparkc_executor_major_page_faults_total[5m])) > 100
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Executors on {{ $labels.worker_id }} keep faulting pages in from disk'
          description: The host is short of memory. Reduce the worker's --memory or the other load on the machine.
      - alert: SparkcWorkerPressure
        expr: sparkc_master_worker_pressure > 1.5
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.worker_id }} is overloaded'
          description: New executors go to other workers while those have room.
