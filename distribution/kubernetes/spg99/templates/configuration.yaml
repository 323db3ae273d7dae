{{- $seeds := list }}
{{- range until (int .Values.control.replicas) }}
{{- $seeds = append $seeds (printf "spg99-control-%d.spg99:17355" .) }}
{{- end }}
{{- $names := list }}
{{- range list "spg99-api" "spg99-gateway" }}
{{- $names = concat $names (list . (printf "%s.%s" . $.Release.Namespace) (printf "%s.%s.svc" . $.Release.Namespace)) }}
{{- end }}
# All nodes have the same file. What differs comes from their environment, so a new group restarts no other pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: spg99-node
  labels: {app.kubernetes.io/name: spg99}
data:
  node.conf: |
    spg99 {
      node.roles = ${SPG99_ROLES}
      node.zone = ${?SPG99_NODE_ZONE}
      address.bind = "0.0.0.0"
      cluster.seeds = {{ toJson $seeds }}
      safekeeper.id = sk${?SPG99_INDEX}
      safekeeper.group = ${?SPG99_SAFEKEEPER_GROUP}
      gateway.public = {{ toJson .Values.gateway.public }}
      tls.extra-names = {{ concat $names .Values.tls.extraNames | uniq | toJson }}
      object-storage.kind = s3
      {{- range $name := list "bucket" "region" "endpoint" "prefix" "encryption" }}
      {{- with get $.Values.objectStorage $name }}
      object-storage.s3.{{ $name }} = {{ toJson . }}
      {{- end }}
      {{- end }}
      {{- with .Values.objectStorage.kmsKeyId }}
      object-storage.s3.kms-key-id = {{ toJson . }}
      {{- end }}
    }
    {{- .Values.settings | nindent 4 }}
  start.sh: |
    #!/bin/sh
    {{- range $pod, $zone := .Values.zones.ofPods }}
    [ "$POD_NAME" != {{ $pod }} ] || export SPG99_NODE_ZONE={{ $zone }}
    {{- end }}
    exec spg99 "$@"
  join.sh: |
    {{- .Files.Get "files/join.sh" | trim | nindent 4 }}
  recover.sh: |
    {{- .Files.Get "files/recover.sh" | trim | nindent 4 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: spg99-environment
  labels: {app.kubernetes.io/name: spg99}
data:
  # The volume may have files of its own, such as lost+found.
  SPG99_NODE_DATA: /var/lib/spg99/node
  SPG99_CACHE: /var/lib/spg99/cache
  # The training run for faster starts needs a second JVM, for which the pods have no memory.
  SPG99_TRAINING: "off"
  SPG99_JAVA_OPTS: {{ quote .Values.javaOptions }}
