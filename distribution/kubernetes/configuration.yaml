# The file of every node. What differs comes from its environment: roles, name, address.
apiVersion: v1
kind: ConfigMap
metadata:
  name: spg99-node
data:
  node.conf: |
    spg99 {
      node.roles = ${SPG99_ROLES}
      address.bind = "0.0.0.0"
      cluster.seeds = ["spg99-control-0.spg99:17355", "spg99-control-1.spg99:17355", "spg99-control-2.spg99:17355"]
      safekeeper.id = sk${?SPG99_INDEX}
      # What DSNs name: an address of the service spg99-gateway that clients reach.
      gateway.public = "spg99-gateway:5432"
      # The names of the Service of the API. Add others by which clients reach it, such as spg99-api.NAMESPACE.svc.
      tls.extra-names = ["spg99-api"]
      # Its keys are in the Secret spg99-object-storage.
      object-storage { kind = s3, s3 { bucket = spg99, region = eu-central-1 } }
    }
  join.sh: |
    # A node that has joined has the CA's certificate. The first control node creates the CA, unless it has a token.
    if [ ! -e "$SPG99_NODE_DATA/pki/ca.crt" ] &&
        { [ "$POD_NAME" != spg99-control-0 ] || [ -e "/run/secrets/spg99/$POD_NAME" ]; }; then
        exec spg99 join --config /etc/spg99/node.conf --token-file "/run/secrets/spg99/$POD_NAME"
    fi
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: spg99-environment
data:
  # The volume may have files of its own, such as lost+found.
  SPG99_NODE_DATA: /var/lib/spg99/node
  SPG99_CACHE: /var/lib/spg99/cache
  # What is recorded for quicker starts takes a second JVM, for which the pods have no memory.
  SPG99_TRAINING: "off"
  SPG99_JAVA_OPTS: -Xmx1g
---
# A token for each pod but spg99-control-0, under the pod's name: docs/operations/install.md has the command that fills it.
apiVersion: v1
kind: Secret
metadata:
  name: spg99-tokens
type: Opaque
---
apiVersion: v1
kind: Secret
metadata:
  name: spg99-object-storage
type: Opaque
stringData:
  SPG99_S3_ACCESS_KEY: ""
  SPG99_S3_SECRET_KEY: ""
