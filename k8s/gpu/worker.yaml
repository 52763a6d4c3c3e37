# Those that compute on a GPU, one each: kubectl scale deployment gpu-worker --replicas=8
# Their nodes have NVIDIA's device plugin, and the image as it is built with --build-arg CUDA=1.
apiVersion: apps/v1
kind: Deployment
metadata: {name: gpu-worker, labels: {app.kubernetes.io/name: gpu-worker, app.kubernetes.io/part-of: muster}}
spec:
  replicas: 1
  selector: {matchLabels: {app.kubernetes.io/name: gpu-worker}}
  template:
    metadata: {labels: {app.kubernetes.io/name: gpu-worker, app.kubernetes.io/part-of: muster}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # They work off their leases first, for a minute at most.
      terminationGracePeriodSeconds: 70
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      tolerations: [{key: nvidia.com/gpu, operator: Exists, effect: NoSchedule}]
      containers:
        - name: worker
          image: muster-worker:0.10.0
          imagePullPolicy: IfNotPresent
          args: [worker, --ip=server, --token_file=/run/secrets/muster/worker, --role=compute, --priority=normal, --device=cuda, --status_port=8787, --status_ip=0.0.0.0]
          ports: [{name: status, containerPort: 8787}]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          livenessProbe: {httpGet: {path: /livez, port: status}, periodSeconds: 10, timeoutSeconds: 5}
          readinessProbe: {httpGet: {path: /readyz, port: status}, periodSeconds: 2, timeoutSeconds: 3}
          resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 12Gi, nvidia.com/gpu: 1}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/muster}
            - {name: tmp, mountPath: /tmp}
            - {name: secret, mountPath: /run/secrets/muster, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: secret, secret: {secretName: muster-tokens, defaultMode: 0440, items: [{key: worker, path: worker}]}}
