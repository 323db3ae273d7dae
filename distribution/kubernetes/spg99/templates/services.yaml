# Gives each node its DNS name, also before it is ready, because nodes must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: spg99
  labels: {app.kubernetes.io/name: spg99}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: spg99}
  ports:
    - {name: cluster, port: 17355}
    - {name: status, port: 8558}
{{- range list (dict "name" "gateway" "role" "gateway" "port" 5432 "target" "postgres") (dict "name" "api" "role" "control" "port" 8443 "target" "api") }}
{{- $service := (get $.Values .role).service }}
---
apiVersion: v1
kind: Service
metadata:
  name: spg99-{{ .name }}
  labels: {{ include "spg99.selector" .role }}
  {{- with $service.annotations }}
  annotations:
    {{- range $name, $value := . }}
    {{ quote $name }}: {{ quote $value }}
    {{- end }}
  {{- end }}
spec:
  {{- omit $service "annotations" | toYaml | nindent 2 }}
  {{- if and (has $service.type (list "LoadBalancer" "NodePort")) (not $service.externalTrafficPolicy) }}
  # Kubernetes would otherwise replace a client's address with a machine's, which defeats allowed addresses.
  externalTrafficPolicy: Local
  {{- end }}
  selector: {{ include "spg99.selector" .role }}
  ports:
    - {name: {{ .target }}, port: {{ .port }}, targetPort: {{ .target }}}
{{- end }}
