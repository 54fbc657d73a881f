# Three covey nodes with 16 linearizable Redis databases. See docs/how-to/containers.md.
#
#   docker compose up --wait
#   redis-cli set greeting hello
#
# There is no TLS and no password, so the ports are published on the host's loopback only.
name: covey

x-node: &node
  image: localhost/covey:latest
  pull_policy: never
  environment:
    # Each node is named after its host name.
    COVEYD_CLUSTER_MEMBERS: n1=n1:7101,n2=n2:7101,n3=n3:7101
    COVEYD_CLUSTER_JOIN: n1:7101,n2:7101,n3:7101
    COVEYD_NODE_LISTEN_ADDRESS: 0.0.0.0
    COVEYD_HTTP_ADDRESS: 0.0.0.0
    COVEYD_SECURITY_INSECURE: "true"
    # Clients see a standalone server, so they can use any node and are never redirected.
    COVEYD_REDIS_CLUSTER: "false"
    COVEYD_REDIS_DATABASES: default,db1,db2,db3,db4,db5,db6,db7,db8,db9,db10,db11,db12,db13,db14,db15
    COVEYD_KEYSPACES_DEFAULT_POLICY: linearizable
    COVEYD_KEYSPACES_DB1_POLICY: linearizable
    COVEYD_KEYSPACES_DB2_POLICY: linearizable
    COVEYD_KEYSPACES_DB3_POLICY: linearizable
    COVEYD_KEYSPACES_DB4_POLICY: linearizable
    COVEYD_KEYSPACES_DB5_POLICY: linearizable
    COVEYD_KEYSPACES_DB6_POLICY: linearizable
    COVEYD_KEYSPACES_DB7_POLICY: linearizable
    COVEYD_KEYSPACES_DB8_POLICY: linearizable
    COVEYD_KEYSPACES_DB9_POLICY: linearizable
    COVEYD_KEYSPACES_DB10_POLICY: linearizable
    COVEYD_KEYSPACES_DB11_POLICY: linearizable
    COVEYD_KEYSPACES_DB12_POLICY: linearizable
    COVEYD_KEYSPACES_DB13_POLICY: linearizable
    COVEYD_KEYSPACES_DB14_POLICY: linearizable
    COVEYD_KEYSPACES_DB15_POLICY: linearizable
  healthcheck:
    test: [CMD, curl, --fail, --silent, "http://127.0.0.1:7201/health/ready"]
    interval: 5s
    start_period: 2m
  restart: unless-stopped
  stop_grace_period: 3m
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

# The cluster forms once all three nodes are running, so no node may depend on another.
services:
  n1:
    <<: *node
    build: .
    hostname: n1
    ports: ["127.0.0.1:6379:6379", "127.0.0.1:7201:7201"]
    volumes: ["n1:/var/lib/covey"]
  n2:
    <<: *node
    hostname: n2
    ports: ["127.0.0.1:6380:6379", "127.0.0.1:7202:7201"]
    volumes: ["n2:/var/lib/covey"]
  n3:
    <<: *node
    hostname: n3
    ports: ["127.0.0.1:6381:6379", "127.0.0.1:7203:7201"]
    volumes: ["n3:/var/lib/covey"]
  # One address that moves its clients to a healthy node. See docs/how-to/failover.md.
  proxy:
    image: docker.io/library/haproxy:2.6
    environment:
      COVEY_PROXY_ADDRESS: 0.0.0.0:6379
    ports: ["127.0.0.1:6378:6379"]
    volumes: ["./configs/haproxy.cfg:/usr/local/etc/haproxy/haproxy.cfg:ro"]
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]

volumes:
  n1:
  n2:
  n3:
