# The server. All that a pool must not lose is in its database, the authority's key under the seal of the pool key: what the pod
# itself has may go with it.
apiVersion: v1
kind: Service
metadata: {name: server, labels: {app.kubernetes.io/name: server, app.kubernetes.io/part-of: muster}}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: server}
  # A server whose database is away is not ready, but its machines and running jobs still need it.
  publishNotReadyAddresses: true
  ports: [{name: grpc, port: 30000, targetPort: grpc, nodePort: 30000}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: server, labels: {app.kubernetes.io/name: server, app.kubernetes.io/part-of: muster}}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector: {matchLabels: {app.kubernetes.io/name: server}}
  template:
    metadata: {labels: {app.kubernetes.io/name: server, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: server
          image: muster:0.10.0
          imagePullPolicy: IfNotPresent
          args:
            - server
            - --ip=0.0.0.0
            - --database=$(DATABASE)
            - --pool_key=/run/secrets/muster/pool_key
            - --status_ip=0.0.0.0
            - --log_format=json
          env:
            - {name: DATABASE, valueFrom: {secretKeyRef: {name: muster, key: database}}}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: muster, key: sql_password}}}
          ports: [{name: grpc, containerPort: 30000}, {name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          startupProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 1, failureThreshold: 60}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 2Gi}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/muster, readOnly: true}
            - {name: authority, mountPath: /run/muster-sql, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: muster, defaultMode: 0440, items: [{key: pool_key, path: pool_key}]}}
        - {name: authority, configMap: {name: muster-sql, optional: true}}
