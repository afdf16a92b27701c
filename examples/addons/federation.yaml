# 12 replicas of nginx over three clusters, 6 + 3 + 3. Apply it to the hub, after:
#   keelson federation join main --kubeconfig main.yaml --label region=eu
#   keelson federation join us-1 --kubeconfig us-1.yaml --label region=us
#   keelson federation join us-2 --kubeconfig us-2.yaml --label region=us
apiVersion: v1
kind: Namespace
metadata:
  name: site
---
apiVersion: federation.keelson.io/v1alpha1
kind: Placement
metadata:
  name: web
  namespace: site
spec:
  clusters:
    - name: main
      weight: 2
    - selector:
        matchLabels: { region: us }
      weight: 1
  # The replicas of a cluster that does not answer for this long move to the others.
  failoverSeconds: 15
  overrides:
    - cluster:
        selector:
          matchLabels: { region: us }
      target: { kind: ConfigMap, name: page }
      patch:
        - { op: replace, path: /data/index.html, value: Hello from America }
  objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata:
        name: page
      data:
        index.html: Hello from Europe
    - apiVersion: v1
      kind: Service
      metadata:
        name: web
      spec:
        selector: { app: web }
        ports:
          - port: 80
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
      spec:
        replicas: 12
        selector:
          matchLabels: { app: web }
        template:
          metadata:
            labels: { app: web }
          spec:
            containers:
              - name: nginx
                image: nginx:stable
                volumeMounts:
                  - { name: page, mountPath: /usr/share/nginx/html }
            volumes:
              - name: page
                configMap: { name: page }
