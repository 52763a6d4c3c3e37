# Two that keep what was answered, each with a claim: they come back with it, so that nobody has to copy it while they are away.
# To have fewer, drain one first: muster machine drain MACHINE.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: storage, labels: {app.kubernetes.io/name: storage, app.kubernetes.io/part-of: muster}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app.kubernetes.io/name: storage}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: storage, labels: {app.kubernetes.io/name: storage, app.kubernetes.io/part-of: muster}}
spec:
  serviceName: storage
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app.kubernetes.io/name: storage}}
  template:
    metadata: {labels: {app.kubernetes.io/name: storage, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {app.kubernetes.io/name: storage}}}
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: storage
          image: muster-worker:0.10.0
          imagePullPolicy: IfNotPresent
          args: [worker, --ip=server, --token_file=/run/secrets/muster/worker, --role=storage, --drain=0, --status_port=8787, --status_ip=0.0.0.0]
          ports: [{name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/muster, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: muster-tokens, defaultMode: 0440, items: [{key: worker, path: worker}]}}
  volumeClaimTemplates:
    - metadata: {name: state, labels: {app.kubernetes.io/part-of: muster}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
