# Two init containers prepare a file from a Secret. The main container gets the file, not the Secret.
apiVersion: v1
kind: Secret
metadata:
  name: signing-key
stringData:
  key: not-a-real-key
---
apiVersion: v1
kind: Pod
metadata:
  name: signed-report
spec:
  restartPolicy: Never
  volumes:
    - name: key
      secret: { secretName: signing-key }
    - name: work
      emptyDir: {}
  initContainers:
    - name: write
      image: busybox:stable
      command: [sh, -c, echo "all is well" >/work/report]
      volumeMounts:
        - { name: work, mountPath: /work }
    - name: sign
      image: busybox:stable
      command: [sh, -c, cat /key/key /work/report | sha256sum | cut -c1-16 >>/work/report]
      volumeMounts:
        - { name: work, mountPath: /work }
        - { name: key, mountPath: /key }
  containers:
    - name: show
      image: busybox:stable
      command: [sh, -c, cat /work/report; test -e /key || echo "no key here"]
      volumeMounts:
        - { name: work, mountPath: /work }
