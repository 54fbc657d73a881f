# Generated from configs/helm/covey by `make manifests`.
# Gives each pod its DNS name. Nodes must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: "covey"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
  ports:
    - {name: native, port: 7101, targetPort: native}
    - {name: http, port: 7201, targetPort: http}
---
# For applications. Routes only to pods that pass /health/serving.
apiVersion: v1
kind: Service
metadata:
  name: covey-client
spec:
  selector: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
  ports:
    - {name: native, port: 7101, targetPort: native}
    - {name: redis, port: 6379, targetPort: redis}
    - {name: redis-cluster, port: 17379, targetPort: redis-cluster}
