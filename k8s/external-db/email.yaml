# Sends the pool's mails. They wait in the database until the Secret `muster-mail` names a mail server (docs/pools/kubernetes.md); its Service is for
# whoever watches it.
apiVersion: v1
kind: Service
metadata: {name: email, labels: {app.kubernetes.io/name: email, app.kubernetes.io/part-of: muster}}
spec:
  selector: {app.kubernetes.io/name: email}
  ports: [{name: status, port: 8787, targetPort: status}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: email, labels: {app.kubernetes.io/name: email, app.kubernetes.io/part-of: muster}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: email}}
  template:
    metadata: {labels: {app.kubernetes.io/name: email, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: email
          image: muster:0.10.0
          imagePullPolicy: IfNotPresent
          args: [mailer, "--database=$(DATABASE)", --status_ip=0.0.0.0, --log_format=json]
          env:
            - {name: DATABASE, valueFrom: {secretKeyRef: {name: muster, key: database}}}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: muster, key: sql_password}}}
            - {name: MUSTER_SMTP, valueFrom: {secretKeyRef: {name: muster-mail, key: smtp, optional: true}}}
            - {name: MUSTER_SMTP_PASSWORD, valueFrom: {secretKeyRef: {name: muster-mail, key: password, optional: true}}}
            - {name: MUSTER_MAIL_FROM, valueFrom: {secretKeyRef: {name: muster-mail, key: from, optional: true}}}
            - {name: MUSTER_URL, valueFrom: {secretKeyRef: {name: muster-mail, key: url, optional: true}}}
          ports: [{name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 20m, memory: 32Mi}, limits: {memory: 256Mi}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: authority, mountPath: /run/muster-sql, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: authority, configMap: {name: muster-sql, optional: true}}
