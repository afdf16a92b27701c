# Two web servers behind a load balancer. Each answers with its pod's name:
#   kubectl get service hello
#   curl http://EXTERNAL-IP:8080
apiVersion: apps/v1
kind: Deployment
metadata:
  name: hello
spec:
  replicas: 2
  selector:
    matchLabels: { app: hello }
  template:
    metadata:
      labels: { app: hello }
    spec:
      containers:
        - name: httpd
          image: busybox:stable
          command:
            - sh
            - -c
            - trap exit TERM; hostname >/tmp/index.html; busybox httpd -f -p 8080 -h /tmp & wait
          readinessProbe:
            httpGet: { port: 8080 }
            periodSeconds: 1
          lifecycle:
            # Keeps serving until the load balancer has taken the pod out.
            preStop:
              sleep: { seconds: 2 }
---
apiVersion: v1
kind: Service
metadata:
  name: hello
spec:
  type: LoadBalancer
  selector: { app: hello }
  ports:
    # Without root, keelson up cannot open a port below 1024.
    - port: 8080
