# Generated from configs/helm/covey by `make manifests`.
# Limits who can connect to the nodes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "covey"
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: "covey", app.kubernetes.io/component: node}
  policyTypes: [Ingress]
  ingress:
    # The other nodes and the jobs.
    - from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: "covey"}
      ports:
        - port: 7101
    # Applications.
    - from:
        - podSelector: {}
      ports:
        - port: 7101
        - port: 6379
        - port: 17379
    # The metrics and the console.
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: monitoring
      ports:
        - port: 7201
