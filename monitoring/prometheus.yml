# An example configuration of Prometheus for a cluster of three machines.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - alerts.yml

scrape_configs:
  # Use one job for each cluster, with a name that begins with "spg99".
  # Do not give the targets a label "node": the alerts use that label for the node that has a problem.
  - job_name: spg99
    static_configs:
      - targets: ["db1:8558", "db2:8558", "db3:8558"]
