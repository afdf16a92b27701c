# A web server whose page costs CPU, and an autoscaler that keeps its pods at half of their request.
#   kubectl scale deployment load --replicas=1     # starts the load; 0 ends it
#   kubectl get hpa work --watch
apiVersion: apps/v1
kind: Deployment
metadata:
  name: work
spec:
  # It has no `replicas`, so that a later `kubectl apply` does not undo the autoscaler's work.
  selector:
    matchLabels: { app: work }
  template:
    metadata:
      labels: { app: work }
    spec:
      containers:
        - name: httpd
          image: busybox:stable
          command:
            - sh
            - -c
            - |
              mkdir /tmp/cgi-bin
              cat >/tmp/cgi-bin/work <<'END'
              #!/bin/sh
              echo
              # Spins for 30 ms of CPU time, so that the load is about the same on any machine.
              while read -r stat </proc/self/stat; do
                set -- $stat
                [ $((${14} + ${15})) -lt 3 ] || exit 0
              done
              END
              chmod +x /tmp/cgi-bin/work
              trap exit TERM
              busybox httpd -f -p 8080 -h /tmp & wait
          resources:
            requests: { cpu: 120m }
          readinessProbe:
            tcpSocket: { port: 8080 }
            periodSeconds: 1
---
apiVersion: v1
kind: Service
metadata:
  name: work
spec:
  selector: { app: work }
  ports:
    - port: 8080
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: work
spec:
  scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: work }
  minReplicas: 1
  maxReplicas: 6
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: { type: Utilization, averageUtilization: 50 }
  behavior:
    # The default is five minutes.
    scaleDown: { stabilizationWindowSeconds: 30 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: load
spec:
  replicas: 0
  selector:
    matchLabels: { app: load }
  template:
    metadata:
      labels: { app: load }
    spec:
      containers:
        - name: client
          image: busybox:stable
          command:
            - sh
            - -c
            - |
              trap exit TERM
              # It does not wait for answers, so a busy machine gets as many requests as an idle one.
              while :; do busybox wget -q -O /dev/null http://work:8080/cgi-bin/work & sleep 0.23; done
