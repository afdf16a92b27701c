# A snapshot of the volume of postgres.yaml. The database may keep running.
#   kubectl wait volumesnapshot/postgres --for=jsonpath='{.status.readyToUse}'=true
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata:
  name: postgres
spec:
  source:
    persistentVolumeClaimName: data-postgres-0
