# Three nodes, Prometheus and Grafana on one machine, for development and tests:
#
#   make image
#   (umask 077; set -C; echo "RINGMASTER_CLUSTER_SECRET=$(docker run --rm ringmaster certs secret)" >deploy/compose/.env)
#   docker compose -f deploy/compose/compose.yaml up -d
#   docker compose -f deploy/compose/compose.yaml exec n1 ringmaster status
#
# The nodes use TLS, and refuse clients without credentials. Keep .env: whoever has it can read and change everything.
name: ringmaster

x-secret: &secret
  RINGMASTER_CLUSTER_SECRET: ${RINGMASTER_CLUSTER_SECRET:?put the output of 'ringmaster certs secret' into deploy/compose/.env}

x-program: &program
  image: ringmaster:latest
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *program
  tmpfs: ["/tmp"]
  restart: unless-stopped
  # Longer than --task-handover (5m) and 30 s for pending calls.
  stop_grace_period: 360s
  environment: &environment
    <<: *secret
    RINGMASTER_EXPECT: "3"
    RINGMASTER_JOIN: n1:7422,n2:7422,n3:7422
    # By default, each node would take half of the machine's memory.
    RINGMASTER_MEMORY: ${RINGMASTER_MEMORY:-1GiB}
    RINGMASTER_AWAIT_RESTORE: ${RINGMASTER_AWAIT_RESTORE:-false}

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

  # Each start gives Prometheus a new certificate, as Prometheus's own user. Every user may write the image's /tmp.
  prometheus-certs:
    <<: *program
    user: "65534:65534"
    command: [certs, client, prometheus, --role, viewer, --certs-dir, /tmp]
    environment: *secret
    healthcheck: { disable: true }
    volumes: ["prometheus-certs:/tmp"]
  prometheus:
    image: docker.io/prom/prometheus:v3.5.0
    depends_on: { prometheus-certs: { condition: service_completed_successfully } }
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yaml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/rules.yaml:/etc/prometheus/rules.yaml:ro
      - prometheus-certs:/certs:ro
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
  prometheus-certs:
