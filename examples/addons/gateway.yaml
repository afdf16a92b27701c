# A Gateway that sends every tenth request, and all with a header, to a canary.
# Take ADDRESS from `kubectl get gateway site`, then:
#   curl http://ADDRESS:8080/
#   curl -H 'Version: canary' http://ADDRESS:8080/
apiVersion: v1
kind: Pod
metadata:
  name: stable
  labels: { app: stable }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: httpd
      image: busybox:stable
      command: [sh, -c, 'echo stable >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
      readinessProbe:
        tcpSocket: { port: 8080 }
        periodSeconds: 1
---
apiVersion: v1
kind: Service
metadata:
  name: stable
spec:
  selector: { app: stable }
  ports:
    - port: 8080
---
apiVersion: v1
kind: Pod
metadata:
  name: canary
  labels: { app: canary }
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: httpd
      image: busybox:stable
      command: [sh, -c, 'echo canary >/tmp/index.html; exec httpd -f -p 8080 -h /tmp']
      readinessProbe:
        tcpSocket: { port: 8080 }
        periodSeconds: 1
---
apiVersion: v1
kind: Service
metadata:
  name: canary
spec:
  selector: { app: canary }
  ports:
    - port: 8080
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: site
spec:
  gatewayClassName: keelson
  listeners:
    - { name: http, protocol: HTTP, port: 8080 }
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: site
spec:
  parentRefs:
    - name: site
  rules:
    - backendRefs:
        - { name: stable, port: 8080, weight: 90 }
        - { name: canary, port: 8080, weight: 10 }
      timeouts: { request: 10s }
    - matches:
        - headers:
            - { name: Version, value: canary }
      backendRefs:
        - { name: canary, port: 8080 }
    - matches:
        - path: { type: PathPrefix, value: /old }
      filters:
        - type: RequestRedirect
          requestRedirect:
            path: { type: ReplacePrefixMatch, replacePrefixMatch: / }
            statusCode: 301
