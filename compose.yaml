# Three covey nodes for Redis, Memcached and DynamoDB. See docs/how-to/containers.md.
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
    COVEYD_PRESET: redis,memcached,dynamodb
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
# Each node has its own port for Redis Cluster clients, with the same number on the host, so that
# one cluster map is valid in both places.
services:
  n1:
    <<: *node
    build: .
    hostname: n1
    command: [--redis.cluster-port=17379]
    ports:
      - "127.0.0.1:6379:6379"
      - "127.0.0.1:17379:17379"
      - "127.0.0.1:7201:7201"
      - "127.0.0.1:21211:11211"
      - "127.0.0.1:28000:8000"
    volumes: ["n1:/var/lib/covey"]
  n2:
    <<: *node
    hostname: n2
    command: [--redis.cluster-port=17380]
    ports:
      - "127.0.0.1:6380:6379"
      - "127.0.0.1:17380:17380"
      - "127.0.0.1:7202:7201"
      - "127.0.0.1:21212:11211"
      - "127.0.0.1:28001:8000"
    volumes: ["n2:/var/lib/covey"]
  n3:
    <<: *node
    hostname: n3
    command: [--redis.cluster-port=17381]
    ports:
      - "127.0.0.1:6381:6379"
      - "127.0.0.1:17381:17381"
      - "127.0.0.1:7203:7201"
      - "127.0.0.1:21213:11211"
      - "127.0.0.1:28002:8000"
    volumes: ["n3:/var/lib/covey"]
  # Applies the description and exits.
  apply:
    image: localhost/covey:latest
    pull_policy: never
    entrypoint: [covey, apply, /etc/covey/cluster.conf, --wait-s=300]
    environment:
      COVEY_NODES: n1:7101,n2:7101,n3:7101
    volumes: ["./configs/compose.conf:/etc/covey/cluster.conf:ro"]
    depends_on: [n1, n2, n3]
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
  # One address that moves its clients to a healthy node. See docs/how-to/failover.md.
  proxy:
    image: docker.io/library/haproxy:2.6
    environment:
      COVEY_PROXY_ADDRESS: 0.0.0.0:6379
      COVEY_HEALTH_PATH: /health/serving/default
    # `up --wait` takes a service's exit for a failure unless another service waits for it.
    depends_on:
      apply: {condition: service_completed_successfully}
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
