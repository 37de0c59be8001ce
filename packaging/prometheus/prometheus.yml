# Scrapes sparkc on the same machine as Prometheus. For other machines, use their --host addresses.
global:
  scrape_interval: 15s

rule_files:
  - sparkc.rules.yml

scrape_configs:
  - job_name: sparkc
    static_configs:
      - targets: ['localhost:8080'] # the master
      - targets: ['localhost:8081'] # the worker
  - job_name: sparkc-applications # each driver uses the first free port from 4040, so these targets are often down
    static_configs:
      - targets: ['localhost:4040', 'localhost:4041', 'localhost:4042', 'localhost:4043']
