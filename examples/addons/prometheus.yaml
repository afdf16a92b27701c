# Prometheus, which finds all nodes and the pods that ask for it, and scrapes them through the API.
# A pod asks with the annotations prometheus.io/scrape: "true" and prometheus.io/port.
# Open it with: kubectl -n monitoring port-forward deployment/prometheus 9090
apiVersion: v1
kind: Namespace
metadata:
  name: monitoring
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: prometheus
  namespace: monitoring
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: prometheus
rules:
  - apiGroups: ['']
    resources: [nodes, pods]
    verbs: [get, list, watch]
  # This also lets it read the logs of all pods, and send any GET request to them.
  - apiGroups: ['']
    resources: [nodes/proxy, pods/proxy]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: prometheus
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus }
subjects:
  - { kind: ServiceAccount, name: prometheus, namespace: monitoring }
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: prometheus
  namespace: monitoring
data:
  prometheus.yml: |
    global:
      scrape_interval: 15s
    scrape_configs:
      - job_name: kubelet
        <<: &through-api
          scheme: https
          tls_config: { ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          authorization: { credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token }
        kubernetes_sd_configs: [{ role: node }]
        relabel_configs:
          - &to-api { target_label: __address__, replacement: 'kubernetes.default.svc:443' }
          - &node-label { source_labels: [__meta_kubernetes_node_name], target_label: node }
          - source_labels: [node]
            target_label: __metrics_path__
            replacement: /api/v1/nodes/$1/proxy/metrics
      - job_name: cadvisor
        <<: *through-api
        kubernetes_sd_configs: [{ role: node }]
        relabel_configs:
          - *to-api
          - *node-label
          - source_labels: [node]
            target_label: __metrics_path__
            replacement: /api/v1/nodes/$1/proxy/metrics/cadvisor
      - job_name: pods
        <<: *through-api
        kubernetes_sd_configs: [{ role: pod }]
        relabel_configs:
          - source_labels:
              - __meta_kubernetes_pod_annotation_prometheus_io_scrape
              - __meta_kubernetes_pod_annotation_prometheus_io_port
              - __meta_kubernetes_pod_phase
            regex: true;\d+;Running
            action: keep
          - *to-api
          - { source_labels: [__meta_kubernetes_namespace], target_label: namespace }
          - { source_labels: [__meta_kubernetes_pod_name], target_label: pod }
          - { source_labels: [__meta_kubernetes_pod_name], target_label: instance }
          - source_labels: [namespace, pod, __meta_kubernetes_pod_annotation_prometheus_io_port]
            regex: (.+);(.+);(.+)
            target_label: __metrics_path__
            replacement: /api/v1/namespaces/$1/pods/$2:$3/proxy/metrics
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: prometheus
  namespace: monitoring
spec:
  selector:
    matchLabels: { app: prometheus }
  template:
    metadata:
      labels: { app: prometheus }
      annotations:
        prometheus.io/scrape: 'true'
        prometheus.io/port: '9090'
    spec:
      serviceAccountName: prometheus
      containers:
        - name: prometheus
          image: prom/prometheus:v3.5.0
          args: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus]
          ports: [{ name: web, containerPort: 9090 }]
          readinessProbe:
            httpGet: { path: /-/ready, port: web }
            periodSeconds: 2
          volumeMounts:
            - { name: config, mountPath: /etc/prometheus }
            - { name: data, mountPath: /prometheus }
      volumes:
        - { name: config, configMap: { name: prometheus } }
        - { name: data, emptyDir: {} }
