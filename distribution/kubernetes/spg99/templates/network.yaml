{{- with .Values.networkPolicy }}
{{- if .enabled }}
# Policies add up. This one closes each port of a node, and the next two open those for clients.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: spg99
  labels: {app.kubernetes.io/name: spg99}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: spg99}
  policyTypes: [Ingress]
  ingress:
    # The Job is included, so that a recovery can notice nodes that still run.
    - from:
        - podSelector:
            matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [spg99, spg99-recovery]}]
    {{- with .statusFrom }}
    # Probes need no rule, because Kubernetes always lets a machine reach its own pods.
    - from: {{ toJson . }}
      ports: [{protocol: TCP, port: 8558}]
    {{- end }}
{{- range list (dict "name" "gateway" "role" "gateway" "port" 6432) (dict "name" "api" "role" "control" "port" 8443) }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: spg99-{{ .name }}
  labels: {{ include "spg99.selector" .role }}
spec:
  podSelector:
    matchLabels: {{ include "spg99.selector" .role }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{protocol: TCP, port: {{ .port }}}]
{{- end }}
---
# Tenants' SQL runs in these pods, and a cloud's metadata service has a link-local address.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: spg99-compute
  labels: {{ include "spg99.selector" "compute" }}
spec:
  podSelector:
    matchLabels: {{ include "spg99.selector" "compute" }}
  policyTypes: [Egress]
  egress:
    - to:
        # Some network plugins never match a pod by its address.
        - namespaceSelector: {}
        {{- $ipv4 := list }}
        {{- $ipv6 := list }}
        {{- range .computeBlocked }}
        {{- if contains ":" . }}{{ $ipv6 = append $ipv6 . }}{{ else }}{{ $ipv4 = append $ipv4 . }}{{ end }}
        {{- end }}
        - ipBlock: {cidr: 0.0.0.0/0, except: {{ toJson $ipv4 }}}
        - ipBlock: {cidr: "::/0", except: {{ toJson $ipv6 }}}
    # A machine's DNS cache often has a link-local address.
    - ports: [{protocol: UDP, port: 53}, {protocol: TCP, port: 53}]
    {{- range .computeEgress }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
