{{- $ports := dict "control" (dict "api" 8443) "gateway" (dict "postgres" 6432) "safekeeper" (dict "wal" 17356) "pageserver" (dict "pages" 17357) }}
{{- $checksum := include (print .Template.BasePath "/configuration.yaml") . | sha256sum }}
{{- range $set := include "spg99.sets" . | fromJsonArray }}
{{- $role := get $.Values .role }}
{{- $admits := and $.Values.join.automatic (eq .role "control") }}
{{- $account := ternary (include "spg99.controlAccount" $) "" $admits }}
{{- $pod := dict "root" $ "role" $role "usesBucket" (has .role (list "compute" "pageserver")) "account" $account }}
{{- $selector := include "spg99.selector" .component }}
{{- $isSafekeeper := eq .role "safekeeper" }}
{{- $needsZone := and $.Values.zones.required (has .role (list "control" "safekeeper")) }}
{{- $certificate := and (has .role (list "control" "gateway")) $.Values.tls.existingSecret }}
{{- $signIn := and (eq .role "control") $.Values.signIn.existingSecret }}
{{- /* A control pod needs them for 'spg99 backup keys'. */}}
{{- $bucketKeys := and (has .role (list "control" "compute" "pageserver")) $.Values.objectStorage.keySecret }}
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
  # The StatefulSets roll at the same time and ignore the disruption budgets, so the nodes themselves stop in turn.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  {{- if $isSafekeeper }}
  ordinals: {start: 1}
  {{- end }}
  selector:
    matchLabels: {{ $selector }}
  template:
    metadata:
      labels:
        {{- include "spg99.podLabels" (dict "root" $ "own" $selector) | indent 8 }}
      annotations:
        # A node reads its file only when it starts.
        checksum/configuration: {{ $checksum }}
        kubectl.kubernetes.io/default-container: spg99
        {{- range $name, $value := $.Values.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "spg99.pod" $pod | nindent 6 }}
      # A node waits for its turn, and then hands its databases over.
      terminationGracePeriodSeconds: {{ add $.Values.stopTurnTimeoutSeconds 45 }}
      {{- if not $isSafekeeper }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {{ $selector }}}
      {{- end }}
      affinity: {{ include "spg99.affinity" (dict "set" $set "needsZone" $needsZone "more" $role.affinity) }}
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
            {{- if $signIn }}
            - {name: sign-in, mountPath: /etc/spg99-sign-in}
            {{- end }}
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
            - {name: SPG99_STOP_TURN_TIMEOUT, value: {{ int $.Values.stopTurnTimeoutSeconds }}s}
            - {name: SPG99_LOG_FORMAT, value: {{ $.Values.logFormat }}}
            # An empty spg99-control-0 must not begin a second platform where the first should be recovered.
            - {name: SPG99_OBJECT_STORAGE_SHARED, value: "false"}
            {{- if $admits }}
            - {name: SPG99_KUBERNETES_ACCOUNT, value: /run/spg99-account}
            {{- end }}
            {{- if $certificate }}
            - {name: SPG99_TLS_CERTIFICATE, value: /etc/spg99-tls/tls.crt}
            - {name: SPG99_TLS_KEY, value: /etc/spg99-tls/tls.key}
            {{- end }}
            {{- if $bucketKeys }}
            - {name: SPG99_BUCKET_KEY_FILE, value: /etc/spg99-keys/bucket.keys}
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
            timeoutSeconds: 5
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
            {{- if $admits }}
            - {name: account, mountPath: /run/spg99-account}
            {{- end }}
            {{- if $certificate }}
            - {name: certificate, mountPath: /etc/spg99-tls}
            {{- end }}
            {{- if $signIn }}
            - {name: sign-in, mountPath: /etc/spg99-sign-in}
            {{- end }}
            {{- if $bucketKeys }}
            - {name: bucket-keys, mountPath: /etc/spg99-keys}
            {{- end }}
      volumes:
        {{- include "spg99.volumes" $ | nindent 8 }}
        {{- if $.Values.join.automatic }}
        - name: tokens
          projected:
            sources:
              - serviceAccountToken: {path: token, audience: spg99-join, expirationSeconds: 600}
              - configMap: {name: spg99-ca}
        {{- else }}
        # create-tokens.sh creates this Secret.
        - {name: tokens, secret: {secretName: spg99-tokens, optional: true}}
        {{- end }}
        {{- if $admits }}
        - name: account
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI: {items: [{path: namespace, fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}]}
        {{- end }}
        {{- with $certificate }}
        - {name: certificate, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- with $signIn }}
        - {name: sign-in, secret: {secretName: {{ quote . }}}}
        {{- end }}
        {{- with $bucketKeys }}
        - {name: bucket-keys, secret: {secretName: {{ quote . }}}}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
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
