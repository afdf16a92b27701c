# Replaces the volume of postgres.yaml by a copy of the snapshot. Later changes are lost.
#   kubectl scale statefulset/postgres --replicas=0
#   kubectl delete pvc data-postgres-0
#   kubectl apply -f postgres-restore.yaml
#   kubectl scale statefulset/postgres --replicas=1
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-postgres-0
spec:
  dataSource:
    apiGroup: snapshot.storage.k8s.io
    kind: VolumeSnapshot
    name: postgres
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 1Gi }
