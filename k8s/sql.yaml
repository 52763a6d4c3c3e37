# PostgreSQL, with a claim that outlives it. Its password is in the Secret `muster` (docs/pools/kubernetes.md).
apiVersion: v1
kind: Service
metadata: {name: sql, labels: {app.kubernetes.io/name: sql, app.kubernetes.io/part-of: muster}}
spec:
  selector: {app.kubernetes.io/name: sql}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: sql, labels: {app.kubernetes.io/name: sql, app.kubernetes.io/part-of: muster}}
spec:
  serviceName: sql
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: sql}}
  template:
    metadata: {labels: {app.kubernetes.io/name: sql, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {runAsNonRoot: true, runAsUser: 10002, runAsGroup: 10002, fsGroup: 10002, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: sql
          image: muster-sql:0.10.0
          imagePullPolicy: IfNotPresent
          env: [{name: POSTGRES_PASSWORD_FILE, value: /run/secrets/muster/sql_password}]
          ports: [{name: postgresql, containerPort: 5432}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          readinessProbe: {exec: {command: [/usr/lib/postgresql/15/bin/pg_isready, -q, -h, 127.0.0.1]}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 100m, memory: 128Mi}, limits: {memory: 1Gi}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/muster-sql}
            - {name: socket, mountPath: /run/muster-sql}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/muster, readOnly: true}
      volumes:
        - {name: socket, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: muster, defaultMode: 0440, items: [{key: sql_password, path: sql_password}]}}
  volumeClaimTemplates:
    - metadata: {name: data, labels: {app.kubernetes.io/part-of: muster}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
