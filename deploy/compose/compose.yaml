# Three nodes, Prometheus and Grafana on one machine, for development and tests:
#
#   make image && docker compose -f deploy/compose/compose.yaml up
#
# The nodes use no TLS. Only this machine can reach their ports.
name: ringmaster

x-node: &node
  image: ringmaster:latest
  read_only: true
  tmpfs: ["/tmp"]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  # Longer than --task-handover (5m) and 30 s for pending calls.
  stop_grace_period: 360s
  environment: &environment
    RINGMASTER_EXPECT: "3"
    RINGMASTER_JOIN: n1:7422,n2:7422,n3:7422
    RINGMASTER_INSECURE: "true"

services:
  n1:
    <<: *node
    environment: { <<: *environment, RINGMASTER_NAME: n1, RINGMASTER_ADVERTISE: n1 }
    ports: ["127.0.0.1:7420:7420"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    environment: { <<: *environment, RINGMASTER_NAME: n2, RINGMASTER_ADVERTISE: n2 }
    ports: ["127.0.0.1:7430:7420"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    environment: { <<: *environment, RINGMASTER_NAME: n3, RINGMASTER_ADVERTISE: n3 }
    ports: ["127.0.0.1:7440:7420"]
    volumes: ["n3:/data"]

  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/rules.yaml:/etc/prometheus/rules.yaml:ro
      - prometheus:/prometheus
  grafana:
    image: docker.io/grafana/grafana:12.1.0
    ports: ["127.0.0.1:3000:3000"]
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_ANALYTICS_REPORTING_ENABLED: "false"
      GF_ANALYTICS_CHECK_FOR_UPDATES: "false"
    volumes:
      - ./grafana:/etc/grafana/provisioning:ro
      - ../grafana:/var/lib/grafana/dashboards:ro

volumes:
  n1:
  n2:
  n3:
  prometheus:
