# Safekeepers: sk1, sk2 and sk3, exactly three, on three machines.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: spg99-safekeeper
  labels: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: safekeeper}
spec:
  serviceName: spg99
  replicas: 3
  podManagementPolicy: Parallel
  # A rollout ignores the disruption budget and could delete a pod while another is down. Delete one pod at a time.
  updateStrategy: {type: OnDelete}
  ordinals: {start: 1}
  selector:
    matchLabels: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: safekeeper}
  template:
    metadata:
      labels: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: safekeeper}
    spec:
      # Databases are handed over, or stopped in order.
      terminationGracePeriodSeconds: 45
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10099
        runAsGroup: 10099
        fsGroup: 10099
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A spread constraint compares only the machines that exist, so it could put two Safekeepers on one.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: safekeeper}
      initContainers:
        # Once, with a token of its own; the first control node needs none.
        - name: join
          image: spg99:latest
          command: [/bin/sh, /etc/spg99/join.sh]
          envFrom: [{configMapRef: {name: spg99-environment}}]
          env:
            - {name: SPG99_ROLES, value: safekeeper}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: SPG99_NODE_NAME, value: $(POD_NAME)}
            - {name: SPG99_ADDRESS, value: $(POD_NAME).spg99}
            # 1, 2 or 3: which of the Safekeepers it is.
            - name: SPG99_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/spg99}
            - {name: configuration, mountPath: /etc/spg99}
            - {name: tokens, mountPath: /run/secrets/spg99}
            - {name: tmp, mountPath: /tmp}
      containers:
        - name: spg99
          image: spg99:latest
          args: [node, --config, /etc/spg99/node.conf]
          envFrom:
            - configMapRef: {name: spg99-environment}
            - secretRef: {name: spg99-object-storage}
          env:
            - {name: SPG99_ROLES, value: safekeeper}
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: SPG99_NODE_NAME, value: $(POD_NAME)}
            - {name: SPG99_ADDRESS, value: $(POD_NAME).spg99}
            # 1, 2 or 3: which of the Safekeepers it is.
            - name: SPG99_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
          ports:
            - {name: cluster, containerPort: 17355}
            - {name: wal, containerPort: 17356}
            - {name: status, containerPort: 8558}
          # A first start takes longer: PostgreSQL is unpacked.
          startupProbe:
            httpGet: {path: /health, port: status}
            periodSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /health, port: status}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: status}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/spg99}
            - {name: configuration, mountPath: /etc/spg99}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: configuration, configMap: {name: spg99-node}}
        - {name: tokens, secret: {secretName: spg99-tokens}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 100Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: spg99-safekeeper
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: safekeeper}
