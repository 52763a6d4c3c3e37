# Who may reach what, where the cluster's network heeds policies: the database nobody but the server, the website and the mailer, the first two of those everybody, the
# status port of each whoever is in the cluster (Prometheus). Nothing else reaches machines: they have one line, outward.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: sql, labels: {app.kubernetes.io/part-of: muster}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: sql}}
  policyTypes: [Ingress]
  ingress: [{from: [{podSelector: {matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [server, website, email]}]}}], ports: [{port: postgresql}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: server, labels: {app.kubernetes.io/part-of: muster}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: server}}
  policyTypes: [Ingress]
  ingress:
    - {ports: [{port: grpc}]}
    - {from: [{namespaceSelector: {}}], ports: [{port: status}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: website, labels: {app.kubernetes.io/part-of: muster}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: website}}
  policyTypes: [Ingress]
  ingress:
    - {ports: [{port: http}]}
    - {from: [{namespaceSelector: {}}], ports: [{port: status}]}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: email, labels: {app.kubernetes.io/part-of: muster}}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: email}}
  policyTypes: [Ingress]
  ingress: [{from: [{namespaceSelector: {}}], ports: [{port: status}]}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: machines, labels: {app.kubernetes.io/part-of: muster}}
spec:
  podSelector: {matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [coordinator, storage, worker, gpu-worker]}]}
  policyTypes: [Ingress]
  ingress: [{from: [{namespaceSelector: {}}], ports: [{port: status}]}]
