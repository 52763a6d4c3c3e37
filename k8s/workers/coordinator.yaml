# Runs the jobs. Its claim makes it the same machine when it comes back, which then goes on with them.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: coordinator, labels: {app.kubernetes.io/name: coordinator, app.kubernetes.io/part-of: muster}}
spec:
  serviceName: coordinator
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: coordinator}}
  template:
    metadata: {labels: {app.kubernetes.io/name: coordinator, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: coordinator
          image: muster:0.10.0
          imagePullPolicy: IfNotPresent
          args: [coordinator, --ip=server, --token_file=/run/secrets/muster/coordinator, --status_ip=0.0.0.0]
          # Downloaded and unpacked data sets would fill the claim.
          env: [{name: HF_HUB_CACHE, value: /tmp/hub}, {name: HF_DATASETS_CACHE, value: /tmp/datasets}]
          ports: [{name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 4Gi}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/muster, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: muster-tokens, defaultMode: 0440, items: [{key: coordinator, path: coordinator}]}}
  volumeClaimTemplates:
    - metadata: {name: state, labels: {app.kubernetes.io/part-of: muster}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
