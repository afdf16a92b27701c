# Two versions of a web server in a strict mesh. Nine of ten requests go to v1, and only the
# service account `client` may call. See it with: kubectl -n shop logs client -c client -f
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels:
    mesh.keelson.io/mode: strict
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: web, namespace: shop }
---
apiVersion: v1
kind: ServiceAccount
metadata: { name: client, namespace: shop }
---
apiVersion: mesh.keelson.io/v1alpha1
kind: AccessPolicy
metadata: { name: web, namespace: shop }
spec:
  serviceAccount: web
  allow:
    - serviceAccount: client
      ports: [80]
---
apiVersion: v1
kind: Service
metadata: { name: web, namespace: shop }
spec:
  selector: { app: web }
  ports: [{ name: http, port: 80 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-v1, namespace: shop }
spec:
  selector: { app: web, version: v1 }
  ports: [{ name: http, port: 80 }]
---
apiVersion: v1
kind: Service
metadata: { name: web-v2, namespace: shop }
spec:
  selector: { app: web, version: v2 }
  ports: [{ name: http, port: 80 }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: web, namespace: shop }
spec:
  parentRefs:
    - { group: '', kind: Service, name: web }
  rules:
    - matches:
        - headers: [{ name: x-canary, value: 'yes' }]
      backendRefs:
        - { name: web-v2, port: 80 }
    - backendRefs:
        - { name: web-v1, port: 80, weight: 90 }
        - { name: web-v2, port: 80, weight: 10 }
      timeouts: { request: 10s }
      retry: { attempts: 2, codes: [503] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-v1, namespace: shop }
spec:
  selector:
    matchLabels: { app: web, version: v1 }
  template:
    metadata:
      labels: { app: web, version: v1 }
    spec:
      serviceAccountName: web
      containers:
        - name: nginx
          image: nginx:stable
          command:
            - sh
            - -c
            - echo v1 >/usr/share/nginx/html/index.html; exec nginx -g 'daemon off;'
          readinessProbe:
            httpGet: { port: 80 }
            periodSeconds: 2
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web-v2, namespace: shop }
spec:
  selector:
    matchLabels: { app: web, version: v2 }
  template:
    metadata:
      labels: { app: web, version: v2 }
    spec:
      serviceAccountName: web
      containers:
        - name: nginx
          image: nginx:stable
          command:
            - sh
            - -c
            - echo v2 >/usr/share/nginx/html/index.html; exec nginx -g 'daemon off;'
          readinessProbe:
            httpGet: { port: 80 }
            periodSeconds: 2
---
apiVersion: v1
kind: Pod
metadata: { name: client, namespace: shop }
spec:
  serviceAccountName: client
  containers:
    - name: client
      image: busybox:stable
      command: [sh, -c, 'trap exit TERM; while :; do wget -qO- http://web; sleep 0.5; done']
