# A temporary pod with a shell, which the members' image does not have. The function on_volume in
# KUBERNETES.md fills in the name of a claim, runs one command on that volume, and deletes the pod again.
apiVersion: v1
kind: Pod
metadata: {name: shell, namespace: etcd}
spec:
  terminationGracePeriodSeconds: 1 # as the first process of a container, sleep ignores SIGTERM
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: shell
      image: docker.io/library/busybox:1.37
      command: [sleep, "86400"]
      securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
      volumeMounts: [{name: volume, mountPath: /volume}]
  volumes: [{name: volume, persistentVolumeClaim: {claimName: CLAIM}}]
