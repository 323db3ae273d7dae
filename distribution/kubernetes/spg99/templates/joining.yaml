{{- if .Values.join.automatic }}
# The control nodes fill this in. The chart names no data, so applying it again changes nothing.
apiVersion: v1
kind: ConfigMap
metadata:
  name: spg99-ca
  labels: {app.kubernetes.io/name: spg99}
{{- if not .Values.serviceAccountName }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: spg99-control
  labels: {{ include "spg99.selector" "control" }}
automountServiceAccountToken: false
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: spg99-control
  labels: {{ include "spg99.selector" "control" }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [spg99-ca], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: spg99-control
  labels: {{ include "spg99.selector" "control" }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spg99-control}
subjects:
  - {kind: ServiceAccount, name: {{ include "spg99.controlAccount" . | quote }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
