# nginx behind a Service, and a client on another node that asks for it by name.
# It needs three nodes: keelson up --nodes 3
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 2
  selector:
    matchLabels: { app: web }
  template:
    metadata:
      labels: { app: web }
    spec:
      containers:
        - name: nginx
          image: nginx:stable
          readinessProbe:
            httpGet: { port: 80 }
            periodSeconds: 1
          lifecycle:
            # Keeps serving until every node has taken the pod out of the Service.
            preStop:
              sleep: { seconds: 2 }
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  type: NodePort
  selector: { app: web }
  ports:
    - port: 80
---
apiVersion: v1
kind: Pod
metadata:
  name: client
spec:
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: { app: web }
  containers:
    - name: client
      image: busybox:stable
      command:
        - sh
        - -c
        - |
          trap exit TERM
          ask() { { printf 'GET / HTTP/1.0\r\n\r\n'; sleep 0.1; } | nc -w 5 web 80 | grep -o '200 OK'; }
          until ask 2>/dev/null; do :; done
          while :; do ask || echo failed; done
