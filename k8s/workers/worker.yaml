# Those that compute, as many as there is room for: kubectl scale deployment worker --replicas=8
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, labels: {app.kubernetes.io/name: worker, app.kubernetes.io/part-of: muster}}
spec:
  replicas: 2
  selector: {matchLabels: {app.kubernetes.io/name: worker}}
  template:
    metadata: {labels: {app.kubernetes.io/name: worker, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # They work off their leases first, for a minute at most.
      terminationGracePeriodSeconds: 70
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: worker
          image: muster-worker:0.10.0
          imagePullPolicy: IfNotPresent
          args: [worker, --ip=server, --token_file=/run/secrets/muster/worker, --role=compute, --priority=normal, --status_port=8787, --status_ip=0.0.0.0]
          ports: [{name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: "1", memory: 1Gi}, limits: {memory: 8Gi}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/muster, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: muster-tokens, defaultMode: 0440, items: [{key: worker, path: worker}]}}
