# A CSI driver without sidecars or RBAC, and its class. csi-claim.yaml uses it.
# Put in the name, image and arguments of your own driver: this one exists only in Keelson's tests.
#   kubectl get csinodes
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: folders.example.com
  annotations:
    # Keelson provisions, attaches and expands, through the driver of the volume's node.
    keelson.io/csi-controllers: node-local
spec:
  podInfoOnMount: true
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent, Ephemeral]
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: folder-driver
spec:
  selector:
    matchLabels: { app: folder-driver }
  template:
    metadata:
      labels: { app: folder-driver }
    spec:
      automountServiceAccountToken: false
      containers:
        - name: driver
          image: example.com/folder-driver:1
          args: [--socket=/csi/csi.sock, --node=$(NODE), --dir=/folders]
          env:
            - name: NODE
              valueFrom:
                fieldRef: { fieldPath: spec.nodeName }
          securityContext: { privileged: true }
          volumeMounts:
            - { name: socket, mountPath: /csi }
            - { name: folders, mountPath: /folders }
            - { name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional }
            - name: plugins
              mountPath: /var/lib/kubelet/plugins
              mountPropagation: Bidirectional
        - name: registrar
          image: registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.13.0
          args:
            - --csi-address=/csi/csi.sock
            - --kubelet-registration-path=/var/lib/kubelet/plugins/folders/csi.sock
          volumeMounts:
            - { name: socket, mountPath: /csi }
            - { name: registry, mountPath: /registration }
      volumes:
        - name: socket
          hostPath: { path: /var/lib/kubelet/plugins/folders, type: DirectoryOrCreate }
        - name: folders
          hostPath: { path: /var/lib/folders, type: DirectoryOrCreate }
        - name: pods
          hostPath: { path: /var/lib/kubelet/pods, type: Directory }
        - name: plugins
          hostPath: { path: /var/lib/kubelet/plugins, type: Directory }
        - name: registry
          hostPath: { path: /var/lib/kubelet/plugins_registry, type: Directory }
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: folders
provisioner: folders.example.com
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
