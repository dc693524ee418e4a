# Three members on three nodes, with TLS and a daily backup. Clients use https://etcd.etcd.svc:2379.
# KUBERNETES.md explains how to install and repair them. Applying this file never creates a cluster:
# that is a separate step, which happens once.
apiVersion: v1
kind: Namespace
metadata:
  name: etcd
  labels: {pod-security.kubernetes.io/enforce: restricted}
---
# Gives each member its name. Also BEFORE it is ready: it becomes ready only when it has found the others.
apiVersion: v1
kind: Service
metadata: {name: peers, namespace: etcd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports: [{name: peer, port: 2380}, {name: metrics, port: 2381}]
---
# Leads clients to the members that are ready.
apiVersion: v1
kind: Service
metadata: {name: etcd, namespace: etcd}
spec:
  selector: {app: etcd}
  ports: [{name: client, port: 2379}]
---
# These settings matter only to a member whose volume is empty. Leave the state at "existing": with "new",
# two members that lost their volumes would start an empty cluster, and clients would write to it.
apiVersion: v1
kind: ConfigMap
metadata: {name: etcd-initial, namespace: etcd}
data:
  ETCD_INITIAL_CLUSTER_STATE: existing
  ETCD_INITIAL_CLUSTER: etcd-0=https://etcd-0.peers.etcd.svc:2380,etcd-1=https://etcd-1.peers.etcd.svc:2380,etcd-2=https://etcd-2.peers.etcd.svc:2380
---
# For the backup, and for: kubectl -n etcd exec etcd-0 -- etcdctl member list
# No endpoint is set, so etcdctl talks to the member in its own pod, whether or not that pod is ready.
apiVersion: v1
kind: ConfigMap
metadata: {name: etcdctl, namespace: etcd}
data:
  ETCDCTL_CACERT: /tls/ca.crt
  ETCDCTL_CERT: /tls/tls.crt
  ETCDCTL_KEY: /tls/tls.key
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd, namespace: etcd}
spec:
  replicas: 3 # another number does not change the members of the cluster
  serviceName: peers
  podManagementPolicy: Parallel # the default waits until the first member is ready, which needs the second
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: etcd}}}
      enableServiceLinks: false # they would be variables ETCD_…, which the server takes for flags
      automountServiceAccountToken: false
      securityContext: {runAsNonRoot: true, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: etcd
          image: insideetcd
          envFrom:
            - configMapRef: {name: etcdctl}
            - configMapRef: {name: etcd-initial}
            # This ConfigMap exists only during the first start, when it overrides the state with "new".
            - configMapRef: {name: etcd-bootstrap, optional: true}
          env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          args: # Kubernetes replaces $(POD), without a shell
            - --name=$(POD)
            - --initial-advertise-peer-urls=https://$(POD).peers.etcd.svc:2380
            - --advertise-client-urls=https://$(POD).peers.etcd.svc:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-metrics-urls=http://0.0.0.0:2381 # without TLS: probes have no certificate
            - --data-dir=/var/lib/etcd/data
            - --auto-compaction-retention=1h
            - --pre-vote
            - --experimental-initial-corrupt-check
            - --experimental-corrupt-check-time=4h
            - --cert-file=/tls/tls.crt
            - --key-file=/tls/tls.key
            - --trusted-ca-file=/tls/ca.crt
            - --client-cert-auth
            - --peer-cert-file=/tls/tls.crt
            - --peer-key-file=/tls/tls.key
            - --peer-trusted-ca-file=/tls/ca.crt
            - --peer-client-cert-auth
          # /livez does not need a majority, which a restart would not bring back. /readyz does.
          # A large database may take ten minutes to load.
          startupProbe: {httpGet: {path: /livez, port: 2381}, timeoutSeconds: 10, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: 2381}, timeoutSeconds: 10, failureThreshold: 8}
          readinessProbe: {httpGet: {path: /readyz, port: 2381}, timeoutSeconds: 10}
          resources: {requests: {cpu: 500m, memory: 1Gi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}, {name: tls, mountPath: /tls, readOnly: true}]
      volumes: [{name: tls, secret: {secretName: etcd-tls}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
---
# While nodes are drained, a majority stays.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd, namespace: etcd}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: etcd}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups, namespace: etcd}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Gi}}}
---
# Saves a backup every night and keeps the newest 14. Each container runs only after the previous one has
# succeeded, so a backup that fails never deletes an older one.
apiVersion: batch/v1
kind: CronJob
metadata: {name: backup, namespace: etcd}
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      activeDeadlineSeconds: 3600 # a job that hangs would prevent all later ones
      template:
        spec:
          restartPolicy: OnFailure
          automountServiceAccountToken: false
          securityContext: {runAsNonRoot: true, runAsUser: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
          initContainers:
            - name: save
              image: insideetcd
              command: [etcdctl, snapshot, save, /backups/new.db]
              # Without a timeout, the job would wait forever for a cluster that is down.
              args: ["--endpoints=https://etcd.etcd.svc:2379", --command-timeout=1m]
              envFrom: [{configMapRef: {name: etcdctl}}]
              securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: backups, mountPath: /backups}, {name: tls, mountPath: /tls, readOnly: true}]
          containers:
            - name: prune
              image: docker.io/library/busybox:1.37
              command:
                - sh
                - -ec
                - |
                  cd /backups
                  mv new.db backup-$(date -u +%Y%m%d-%H%M%S).db
                  ls -t backup-*.db | tail -n +15 | xargs rm -f
              securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
              volumeMounts: [{name: backups, mountPath: /backups}]
          volumes:
            - {name: backups, persistentVolumeClaim: {claimName: backups}}
            - {name: tls, secret: {secretName: etcd-tls}}
