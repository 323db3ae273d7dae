{{- $ports := dict "control" (dict "api" 8443) "gateway" (dict "postgres" 6432) "safekeeper" (dict "wal" 17356) "pageserver" (dict "pages" 17357) }}
{{- $checksum := include (print .Template.BasePath "/configuration.yaml") . | sha256sum }}
{{- range $set := include "spg99.sets" . | fromJsonArray }}
{{- $role := get $.Values .role }}
{{- $pod := dict "root" $ "role" $role "usesBucket" (has .role (list "compute" "pageserver")) }}
{{- $selector := include "spg99.selector" .component }}
{{- $isSafekeeper := eq .role "safekeeper" }}
{{- $needsZone := and $.Values.zones.required (has .role (list "control" "safekeeper")) }}
{{- $certificate := and (has .role (list "control" "gateway")) $.Values.tls.existingSecret }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: spg99-{{ .component }}
  labels: {{ $selector }}
spec:
  serviceName: spg99
  # During a recovery, spg99-control-0 would create a new platform in its empty volume.
  replicas: {{ ternary 0 (int .replicas) (eq $.Values.recovery.mode "recover") }}
  podManagementPolicy: Parallel
  {{- if $isSafekeeper }}
  # A rollout ignores the disruption budget and could delete a pod while another is down. Delete one pod at a time.
  updateStrategy: {type: OnDelete}
  ordinals: {start: 1}
  {{- end }}
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels: {{ $selector }}
      annotations:
        # A node reads its file only when it starts.
        checksum/configuration: {{ $checksum }}
        {{- range $name, $value := $.Values.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "spg99.pod" $pod | nindent 6 }}
      # A node hands its databases over before it ends.
      terminationGracePeriodSeconds: 45
      {{- if not $isSafekeeper }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {{ $selector }}}
      {{- end }}
      # A spread constraint compares only the machines and zones that exist, so it could put two Safekeepers into one.
      affinity:
        {{- if $needsZone }}
        # A machine without a zone would pass the anti-affinity.
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{key: topology.kubernetes.io/zone, operator: Exists}]
        {{- end }}
        podAntiAffinity:
          {{- if or $isSafekeeper $needsZone }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: {{ ternary "topology.kubernetes.io/zone" "kubernetes.io/hostname" $needsZone }}
              labelSelector: {matchLabels: {{ $selector }}}
          {{- end }}
          {{- if not $needsZone }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector: {matchLabels: {{ $selector }}}
          {{- end }}
      initContainers:
        - name: join
          {{- include "spg99.container" $pod | nindent 10 }}
          command: [/bin/sh, /etc/spg99/join.sh]
          env:
            {{- include "spg99.identity" $set | nindent 12 }}
            {{- include "spg99.env" $ | indent 12 }}
          volumeMounts:
            {{- include "spg99.mounts" $ | nindent 12 }}
            - {name: tokens, mountPath: /run/secrets/spg99}
      containers:
        - name: spg99
          {{- include "spg99.container" $pod | nindent 10 }}
          command: [/bin/sh, /etc/spg99/start.sh]
          args: [node, --config, /etc/spg99/node.conf]
          env:
            {{- include "spg99.identity" $set | nindent 12 }}
            # From version 1.35 on, Kubernetes copies this label from the machine to the pod. Before that it is empty.
            - name: SPG99_NODE_ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- if $certificate }}
            - {name: SPG99_TLS_CERTIFICATE, value: /etc/spg99-tls/tls.crt}
            - {name: SPG99_TLS_KEY, value: /etc/spg99-tls/tls.key}
            {{- end }}
            {{- include "spg99.env" $ | indent 12 }}
          ports:
            - {name: cluster, containerPort: 17355}
            {{- range $name, $port := get $ports .role | default dict }}
            - {name: {{ $name }}, containerPort: {{ $port }}}
            {{- end }}
            - {name: status, containerPort: 8558}
          # The first start takes longer, because it unpacks PostgreSQL.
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
          volumeMounts:
            {{- include "spg99.mounts" $ | nindent 12 }}
            {{- if $certificate }}
            - {name: certificate, mountPath: /etc/spg99-tls}
            {{- end }}
      volumes:
        {{- include "spg99.volumes" $ | nindent 8 }}
        # create-tokens.sh creates this Secret.
        - {name: tokens, secret: {secretName: spg99-tokens, optional: true}}
        {{- with $certificate }}
        - {name: certificate, secret: {secretName: {{ quote . }}}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        {{- include "spg99.claim" $role.volume | nindent 8 }}
{{- if $.Values.disruptionBudgets }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: spg99-{{ .component }}
  labels: {{ $selector }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{ $selector }}
{{- end }}
{{- end }}
