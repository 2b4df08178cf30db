# The alerts and the scrape job for a pair of tandemq nodes: copy both parts into prometheus.yml, and
# put the addresses of the nodes into the second one.
#
# Both nodes require a token. If 'tandemqctl pair' has set them up, copy the token file from one of
# them: /etc/tandemq/pair/metrics.token. Otherwise make a file with 'openssl rand -hex 32', and let
# both nodes serve other machines:
#
#   admin.http = 0.0.0.0:9883
#   admin.http_token_file = FILE
#
# An https:// address serves plain HTTP too. To encrypt the token, add 'scheme: https' and
# 'tls_config: {ca_file: ca.crt}' with a copy of /etc/tandemq/pair/ca.crt.
rule_files:
  - /etc/prometheus/tandemq.rules.yml
scrape_configs:
  - job_name: tandemq
    scrape_interval: 5s
    authorization:
      credentials_file: /etc/prometheus/metrics.token
    static_configs:
      - targets: ["a.example:9883", "b.example:9883"]
        labels:
          pair: tandemq # Each alert begins with this name. Give each pair its own.
