# Generates the Secret `muster` if it is missing. The Secret is in no manifest, so `kubectl delete -f k8s/` keeps it.
# Save a copy: kubectl get secret muster -o yaml (docs/pools/kubernetes.md#save-the-secret).
apiVersion: v1
kind: ServiceAccount
metadata: {name: muster-secret, labels: {app.kubernetes.io/name: secret, app.kubernetes.io/part-of: muster}}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: muster-secret, labels: {app.kubernetes.io/name: secret, app.kubernetes.io/part-of: muster}}
rules:
  # Kubernetes cannot limit `create` by name. The Job can neither read nor change a Secret.
  - {apiGroups: [""], resources: [secrets], verbs: [create]}
  - {apiGroups: [batch], resources: [jobs], resourceNames: [muster-secret-0-10-0], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: muster-secret, labels: {app.kubernetes.io/name: secret, app.kubernetes.io/part-of: muster}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: muster-secret}
subjects: [{kind: ServiceAccount, name: muster-secret}]
---
# The Job suspends itself at its end, which removes its pod, and each `kubectl apply` resumes it. A completed Job would
# leave a fifth pod, and one that expires would make `kubectl delete -f k8s/` fail.
# A Job's image cannot be changed, so its name has the version.
apiVersion: batch/v1
kind: Job
metadata: {name: muster-secret-0-10-0, labels: {app.kubernetes.io/name: secret, app.kubernetes.io/part-of: muster}}
spec:
  suspend: false
  backoffLimit: 1000  # A failing pod stays, so that its log can be read.
  template:
    metadata: {labels: {app.kubernetes.io/name: secret, app.kubernetes.io/part-of: muster}}
    spec:
      restartPolicy: OnFailure
      serviceAccountName: muster-secret
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 1
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: secret
          image: muster:0.10.0
          imagePullPolicy: IfNotPresent
          env:
            - {name: JOB, value: muster-secret-0-10-0}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          resources: {requests: {cpu: 50m, memory: 32Mi}, limits: {memory: 128Mi}}
          command:
            - python3
            - -uc
            - |
              import http.client, json, os, pathlib, secrets, signal, ssl, sys

              account = pathlib.Path("/var/run/secrets/kubernetes.io/serviceaccount")
              namespace = (account / "namespace").read_text()
              advice = "Save a copy of this Secret. Without it, neither the database nor a backup restores the pool."

              def send(method, path, content_type, body, accepted):
                  api = http.client.HTTPSConnection(
                      os.environ["KUBERNETES_SERVICE_HOST"], int(os.environ["KUBERNETES_SERVICE_PORT"]), timeout=10,
                      context=ssl.create_default_context(cafile=account / "ca.crt"))
                  token = (account / "token").read_text()
                  api.request(method, path, json.dumps(body), {"Authorization": "Bearer " + token, "Content-Type": content_type})
                  reply = api.getresponse()
                  if reply.status not in accepted:
                      sys.exit(f"{method} {path} failed with status {reply.status} {reply.reason}; see docs/pools/kubernetes.md")
                  return reply.status

              secret = {
                  "metadata": {"name": "muster", "annotations": {"kubernetes.io/description": advice}},
                  "stringData": {"database": "postgresql://muster@sql/muster", "sql_password": secrets.token_hex(24),
                                 "pool_key": secrets.token_hex(32)},
              }
              status = send("POST", f"/api/v1/namespaces/{namespace}/secrets", "application/json", secret, (201, 409))
              print("The Secret muster", "was created." if status == 201 else "exists and is used as it is.", advice)
              send("PATCH", f"/apis/batch/v1/namespaces/{namespace}/jobs/{os.environ['JOB']}", "application/merge-patch+json",
                   {"spec": {"suspend": True}}, (200,))
              signal.pause()
