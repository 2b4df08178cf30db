# One node of a pair with a virtual IP address. Both hosts have the same compose.yaml, .env and
# secret. See docs/guides/docker.md.
name: tandemq

x-common: &common
  pull_policy: never
  restart: unless-stopped
  network_mode: host
  read_only: true
  cap_drop: [ALL]
  env_file: .env
  environment:
    TANDEMQ_REPLICATION_SECRET_FILE: /run/secrets/pair
    TANDEMQ_REPLICATION_MODE: ${TANDEMQ_REPLICATION_MODE:-flushed}
    TANDEMQ_VIP_ROLE_FILE: /run/tandemq/role
    TANDEMQ_VIP_CLAIM_FILE: /run/tandemq/claim

services:
  broker:
    <<: *common
    image: tandemq
    # To wake idle clients after a takeover, and to ping the gateway. The program has this as a file
    # capability, which no-new-privileges would withhold.
    cap_add: [NET_RAW]
    secrets: [pair]
    volumes:
      - data:/var/lib/tandemq
      - role:/run/tandemq
      - keepalived:/etc/keepalived:ro
    # keepalived stops after the broker, so that the other node can take the address.
    depends_on: [keepalived]
    stop_grace_period: 60s

  keepalived:
    <<: *common
    image: tandemq-keepalived
    cap_add: [NET_ADMIN, NET_RAW, SYS_NICE]
    security_opt: ["no-new-privileges:true"]
    volumes:
      - role:/run/tandemq:ro
      - keepalived:/etc/keepalived
    tmpfs: [/run]

secrets:
  pair:
    file: secret  # The file keeps its owner and mode, so it must belong to user 1883.

volumes:
  data:
  # A role file that survived a power failure would let keepalived take the address at boot.
  role:
    driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,mode=0750,uid=1883,gid=1883"}
  keepalived:
    driver_opts: {type: tmpfs, device: tmpfs, o: "size=1m,mode=0755"}
