# nginx behind an Ingress. Take ADDRESS from `kubectl get ingress shop`, then:
#   curl -H 'Host: shop.example.com' http://ADDRESS/
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  replicas: 2
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      containers:
        - name: nginx
          image: nginx:stable
          readinessProbe:
            httpGet: { port: 80 }
            periodSeconds: 1
          lifecycle:
            # Keeps serving until the proxy has taken the pod out.
            preStop:
              sleep: { seconds: 2 }
---
apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  selector: { app: shop }
  ports:
    - { name: http, port: 80 }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
spec:
  rules:
    - host: shop.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: { name: shop, port: { name: http } }
