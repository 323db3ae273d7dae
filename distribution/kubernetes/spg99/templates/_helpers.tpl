{{/* The labels that select the pods of a component. Kubernetes cannot change the selector of a StatefulSet. */}}
{{- define "spg99.selector" -}}
{app.kubernetes.io/name: spg99, app.kubernetes.io/component: {{ . }}}
{{- end }}

{{/* The labels of a pod. The argument has "root", and the chart's own labels in "own", which podLabels cannot replace. */}}
{{- define "spg99.podLabels" -}}
{{- range $name, $value := merge (fromYaml .own) .root.Values.podLabels }}
{{ quote $name }}: {{ quote $value }}
{{- end }}
{{- end }}

{{- define "spg99.controlAccount" -}}
{{ .Values.serviceAccountName | default "spg99-control" }}
{{- end }}

{{/*
Kubernetes cannot change a Job, so its name changes with everything that it depends on. Under 'helm template' the
revision is always 1, and recovery.attempt takes its place.
*/}}
{{- define "spg99.job" -}}
spg99-{{ .Values.recovery.mode }}-{{ .Release.Revision }}-{{ list .Chart.Version .Values | toJson | sha256sum | trunc 8 }}
{{- end }}

{{/*
The affinity of a StatefulSet's pods, as JSON. The argument has "set", "needsZone", and the role's value in "more". That
can only add to the chart's rules, because two Safekeepers on one machine would be lost together.
*/}}
{{- define "spg99.affinity" -}}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $preferred := "preferredDuringSchedulingIgnoredDuringExecution" }}
{{- $zone := "topology.kubernetes.io/zone" }}
{{- $same := dict "matchLabels" (include "spg99.selector" .set.component | fromYaml) }}
{{- $all := deepCopy .more }}
{{- /* A spread constraint compares only the machines and zones that exist, so it could put two Safekeepers into one. */}}
{{- $apart := $all.podAntiAffinity | default dict }}
{{- if or .needsZone (eq .set.role "safekeeper") }}
{{- $term := dict "topologyKey" (ternary $zone "kubernetes.io/hostname" .needsZone) "labelSelector" $same }}
{{- $_ := set $apart $required (append (get $apart $required | default list) $term) }}
{{- end }}
{{- if .needsZone }}
{{- /* A machine without a zone would pass the anti-affinity. One matching term is enough, so each gets the rule. */}}
{{- $machines := $all.nodeAffinity | default dict }}
{{- $terms := dig $required "nodeSelectorTerms" (list dict) $machines }}
{{- range $terms }}
{{- $_ := set . "matchExpressions" (append (.matchExpressions | default list) (dict "key" $zone "operator" "Exists")) }}
{{- end }}
{{- $_ := set $all "nodeAffinity" (set $machines $required (dict "nodeSelectorTerms" $terms)) }}
{{- else }}
{{- $term := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" $zone "labelSelector" $same) }}
{{- $_ := set $apart $preferred (append (get $apart $preferred | default list) $term) }}
{{- end }}
{{- set $all "podAntiAffinity" $apart | toJson }}
{{- end }}

{{- define "spg99.image" -}}
{{- with .Values.image -}}
{{- if .digest -}}
{{ printf "%s@%s" .repository .digest | quote }}
{{- else -}}
{{ printf "%s:%s" .repository (.tag | default $.Chart.AppVersion) | quote }}
{{- end -}}
{{- end -}}
{{- end }}

{{/*
The StatefulSets, as a JSON list. A further group of Safekeepers is a component of its own, because the selector of the
first group must not match its pods.
*/}}
{{- define "spg99.sets" -}}
{{- $sets := list -}}
{{- range $role := list "control" "compute" "gateway" "pageserver" -}}
{{- $sets = append $sets (dict "role" $role "component" $role "replicas" (get $.Values $role).replicas) -}}
{{- end -}}
{{- range .Values.safekeeper.groups -}}
{{- $component := ternary "safekeeper" (printf "safekeeper-g%d" (int .)) (eq (int .) 1) -}}
{{- $sets = append $sets (dict "role" "safekeeper" "component" $component "replicas" 3 "group" (int .)) -}}
{{- end -}}
{{- toJson $sets -}}
{{- end }}

{{/*
The fields that all pods have. The argument has "root", the values of the pod's role in "role", "usesBucket", and
optionally the pod's own "account".
*/}}
{{- define "spg99.pod" -}}
automountServiceAccountToken: false
# Kubernetes would otherwise set variables that begin with SPG99_, one for each port of each Service.
enableServiceLinks: false
securityContext: {{ toJson .root.Values.podSecurityContext }}
{{- $ofBucket := and .usesBucket .root.Values.objectStorage.serviceAccountName }}
serviceAccountName: {{ coalesce $ofBucket .account .root.Values.serviceAccountName "default" | quote }}
{{- with .root.Values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .role.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .role.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* The fields that all containers have. The argument is that of spg99.pod. */}}
{{- define "spg99.container" -}}
image: {{ include "spg99.image" .root }}
imagePullPolicy: {{ .root.Values.image.pullPolicy }}
resources: {{ toJson .role.resources }}
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
envFrom:
  - configMapRef: {name: spg99-environment}
  {{- with and .usesBucket .root.Values.objectStorage.existingSecret }}
  - secretRef: {name: {{ quote . }}}
  {{- end }}
{{- end }}

{{- define "spg99.env" -}}
{{- if .Values.objectStorage.caConfigMap }}
- {name: SPG99_S3_CA_FILE, value: /etc/spg99-bucket/ca.crt}
{{- end }}
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{- define "spg99.mounts" -}}
- {name: data, mountPath: /var/lib/spg99}
- {name: configuration, mountPath: /etc/spg99}
- {name: tmp, mountPath: /tmp}
{{- if .Values.objectStorage.caConfigMap }}
- {name: bucket-ca, mountPath: /etc/spg99-bucket}
{{- end }}
{{- end }}

{{- define "spg99.volumes" -}}
- {name: configuration, configMap: {name: spg99-node}}
- {name: tmp, emptyDir: {}}
{{- with .Values.objectStorage.caConfigMap }}
- {name: bucket-ca, configMap: {name: {{ quote . }}}}
{{- end }}
{{- end }}

{{/* The spec of a claim. The argument is the value "volume" of a role. */}}
{{- define "spg99.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ quote .size }}}}
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{/* The variables that tell a node who it is. The argument is an item of spg99.sets. */}}
{{- define "spg99.identity" -}}
- {name: SPG99_ROLES, value: {{ .role }}}
- name: POD_NAME
  valueFrom: {fieldRef: {fieldPath: metadata.name}}
- {name: SPG99_NODE_NAME, value: $(POD_NAME)}
- {name: SPG99_ADDRESS, value: $(POD_NAME).spg99}
{{- if .group }}
- name: SPG99_INDEX
  valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
{{- if ne (int .group) 1 }}
- {name: SPG99_SAFEKEEPER_GROUP, value: "{{ int .group }}"}
{{- end }}
{{- end }}
{{- end }}
