# A pair and its witness on one machine, for trying tandemq. See docs/guides/docker.md.
#
#   echo SECRET=$(openssl rand -hex 32) > .env
#   echo WITNESS_KEY=$(docker compose run -T --rm --entrypoint tandemqctl a \
#     pair key witness /run/secrets/pair) >> .env
#   docker compose up -d --wait
#
# Both ports serve clients, because the standby relays its connections to the primary.
name: tandemq-trial

x-node: &node
  image: tandemq
  pull_policy: never
  restart: unless-stopped
  environment:
    TANDEMQ_REPLICATION_NODES: a:7400 b:7400
    TANDEMQ_REPLICATION_SECRET_FILE: /run/secrets/pair
    TANDEMQ_REPLICATION_MODE: flushed
    TANDEMQ_FAILOVER_RELAY: "true"
    TANDEMQ_WITNESS_ADDRESS: witness:7404/trial
    TANDEMQ_USERS: line4:secret
  secrets: [pair]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Checks readiness, so that --wait returns once the standby is in sync.
  healthcheck:
    test: [CMD, tandemqctl, health]
    interval: 2s
    start_period: 5m

services:
  a:
    <<: *node
    hostname: a
    ports: ["127.0.0.1:1883:1883"]
    volumes: ["data-a:/var/lib/tandemq"]
  b:
    <<: *node
    hostname: b
    ports: ["127.0.0.1:1884:1883"]
    volumes: ["data-b:/var/lib/tandemq"]
  witness:
    <<: *node
    hostname: witness
    environment:
      TANDEMQ_WITNESS_LISTEN: 0.0.0.0:7404
      TANDEMQ_WITNESS_KEYS_DIR: /run/secrets
    secrets: [trial.key]
    volumes: ["data-witness:/var/lib/tandemq"]

secrets:
  pair:
    environment: SECRET
  trial.key:
    environment: WITNESS_KEY

volumes:
  data-a:
  data-b:
  data-witness:
