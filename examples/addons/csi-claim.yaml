# A pod that keeps a file on a volume of the driver in csi.yaml.
#   kubectl get pvc,pv,volumeattachments
# Delete it before the driver, which must unmount and delete the volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
spec:
  storageClassName: folders
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 1Gi }
---
apiVersion: v1
kind: Pod
metadata:
  name: writer
spec:
  securityContext: { runAsUser: 1000, fsGroup: 2000 }
  containers:
    - name: main
      image: busybox:stable
      command: [sh, -c, 'trap exit TERM; echo kept >/data/file; sleep 86400 & wait']
      volumeMounts:
        - { name: data, mountPath: /data }
  volumes:
    - name: data
      persistentVolumeClaim: { claimName: data }
