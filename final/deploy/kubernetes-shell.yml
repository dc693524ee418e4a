# A temporary pod with a shell, which the members' image does not have. KUBERNETES.md fills in the
# name of a claim, and uses the pod to copy files from and to that volume.
apiVersion: v1
kind: Pod
metadata: {name: shell-CLAIM, namespace: etcd, labels: {app: shell}}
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
