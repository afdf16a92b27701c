# Scrapes a cluster of `keelson up`. Prometheus reads the paths below relative to this file, so
# copy it and alerts.yml into the cluster's data directory. Then, in that directory:
#
#   export KUBECONFIG=kubeconfig
#   kubectl create serviceaccount prometheus
#   kubectl create clusterrolebinding prometheus --clusterrole system:monitoring --serviceaccount default:prometheus
#   (umask 077; kubectl create token prometheus --duration 8760h > prometheus.token)
#   prometheus --storage.tsdb.path prometheus-data --web.listen-address 127.0.0.1:9090
#
# In production, keep the two job names, which the rules and the dashboard select, and list every
# member and every API server itself, not a load balancer. For each job:
#
#   static_configs:
#     - targets: [10.0.0.1:2381, 10.0.0.2:2381, 10.0.0.3:2381] # or :6443
#       labels: { cluster: production }
#
# Members need --listen-metrics-urls for that port. Any interval up to 30s suits the rules. Add an
# `alerting` section to send the alerts to an Alertmanager.

global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yml]

scrape_configs:
  - job_name: keelson-store
    file_sd_configs:
      - files: [targets/store.json]

  # Without the Kubernetes API, remove this job.
  - job_name: keelson-api
    scheme: https
    tls_config: { ca_file: object-keys/ca.crt }
    authorization: { credentials_file: prometheus.token }
    file_sd_configs:
      - files: [targets/api.json]
