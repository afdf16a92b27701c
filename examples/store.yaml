# Three members of the store, for clients in the cluster at http://store:2379.
# Replace VERSION with the tag of the image that you have loaded. There is no TLS and no user.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: store
spec:
  replicas: 3
  serviceName: store-peers
  # No member is ready without a quorum, so the pods must not wait for each other.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: store }
  template:
    metadata:
      labels: { app: store }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: store }
      containers:
        - name: member
          image: keelson.internal/keelson:VERSION
          env:
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: DOMAIN
              value: store-peers.$(NAMESPACE).svc
          args:
            - server
            - --name=$(POD)
            - --data-dir=/var/lib/keelson/data
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(POD).$(DOMAIN):2379
            - --initial-advertise-peer-urls=http://$(POD).$(DOMAIN):2380
            - --initial-cluster=store-0=http://store-0.$(DOMAIN):2380,store-1=http://store-1.$(DOMAIN):2380,store-2=http://store-2.$(DOMAIN):2380
            - --auto-compaction-retention=1h
            - --auto-compaction-near-quota=true
            - --local-origins-only=true
          ports:
            - { name: client, containerPort: 2379 }
            - { name: peer, containerPort: 2380 }
          readinessProbe:
            httpGet: { path: /readyz, port: client }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            # Keeps serving until every node has taken the pod out of the Service.
            preStop:
              sleep: { seconds: 2 }
          resources:
            requests: { cpu: 100m, memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/keelson }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 8Gi }
---
# The members' names, which must resolve before the members are ready.
apiVersion: v1
kind: Service
metadata:
  name: store-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: store }
  ports:
    - { name: peer, port: 2380 }
---
apiVersion: v1
kind: Service
metadata:
  name: store
spec:
  selector: { app: store }
  ports:
    - { name: client, port: 2379 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: store
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: store }
