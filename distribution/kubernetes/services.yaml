# Gives each node its name, ready or not: nodes find each other before they are.
apiVersion: v1
kind: Service
metadata:
  name: spg99
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: spg99}
  ports:
    - {name: cluster, port: 17355}
    - {name: status, port: 8558}
---
# What applications connect to.
apiVersion: v1
kind: Service
metadata:
  name: spg99-gateway
spec:
  selector: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: gateway}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
---
# API and Console, with TLS.
apiVersion: v1
kind: Service
metadata:
  name: spg99-api
spec:
  selector: {app.kubernetes.io/name: spg99, app.kubernetes.io/component: control}
  ports:
    - {name: api, port: 8443, targetPort: api}
