# Runs a pod at the start of every minute.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: hello
spec:
  schedule: '* * * * *'
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        metadata:
          labels: { app: hello }
        spec:
          restartPolicy: OnFailure
          containers:
            - name: hello
              image: busybox:stable
              command: [sh, -c, echo "hello from $(hostname) at $(date +%T)"]
