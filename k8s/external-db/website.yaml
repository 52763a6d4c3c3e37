# The pages and their API, at port 30001 of the node that its pod is on. It reads the database beside the server; what it asks the server
# needs a token, which only a server that runs can make: until it is in the Secret `muster-tokens`, the pages say that they are not live.
apiVersion: v1
kind: Service
metadata: {name: website, labels: {app.kubernetes.io/name: website, app.kubernetes.io/part-of: muster}}
spec:
  type: NodePort
  # Connections, sign-ins and new accounts are counted by address. Another node would put its own in the place of each visitor's.
  externalTrafficPolicy: Local
  selector: {app.kubernetes.io/name: website}
  # Without the server, or its database, it still has pages, which say so.
  publishNotReadyAddresses: true
  ports: [{name: http, port: 30001, targetPort: http, nodePort: 30001}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: website, labels: {app.kubernetes.io/name: website, app.kubernetes.io/part-of: muster}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: website}}
  template:
    metadata: {labels: {app.kubernetes.io/name: website, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: website
          image: muster:0.10.0
          imagePullPolicy: IfNotPresent
          args:
            - website
            - --listen=0.0.0.0:30001
            - --ip=server
            - --token_file=/run/secrets/muster/website
            - --database=$(DATABASE)
            - --downloads=/downloads
            - --status_ip=0.0.0.0
            - --log_format=json
          env:
            - {name: DATABASE, valueFrom: {secretKeyRef: {name: muster, key: database}}}
            - {name: PGPASSWORD, valueFrom: {secretKeyRef: {name: muster, key: sql_password}}}
          ports: [{name: http, containerPort: 30001}, {name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: downloads, mountPath: /downloads}
            - {name: tokens, mountPath: /run/secrets/muster, readOnly: true}
            - {name: authority, mountPath: /run/muster-sql, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: downloads, emptyDir: {}}
        - {name: tokens, secret: {secretName: muster-tokens, optional: true, defaultMode: 0440, items: [{key: website, path: website}]}}
        - {name: authority, configMap: {name: muster-sql, optional: true}}
