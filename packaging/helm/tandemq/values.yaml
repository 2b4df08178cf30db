# The values of the chart. docs/guides/kubernetes.md explains their use.

# The name of the Service and of the other objects. Default: the name of the release.
fullnameOverride: ""

image:
  repository: tandemq
  tag: ""  # Default: the appVersion of the chart.
  pullPolicy: IfNotPresent
imagePullSecrets: []

users:
  # The first users, as NAME: PASSWORD. They are read only when the pair is new. Afterwards
  # `tandemqctl passwd` changes users.
  initial: {}
  # A Secret that owns the users, in place of `initial`. Its key `users` has lines of NAME:PASSWORD
  # or NAME:HASH, as in a password file. Changes apply without a restart.
  existingSecret: ""

# Access rules in Mosquitto's syntax. Changes apply without a restart. If empty, every user may use
# every topic.
acl: ""

tls:
  # A Secret of type kubernetes.io/tls, such as cert-manager writes. It opens port 8883, and serves
  # the web console. A renewed certificate applies without a restart.
  existingSecret: ""
  required: false  # Whether to close the ports without TLS.

websocket:
  enabled: false  # Opens port 9001, and port 9443 with TLS.

# Any other setting of tandemq.conf(5), such as `limits.max_keepalive_s: 10`. Give a list for a key
# that may be repeated. A change restarts the pods, one after the other.
settings: {}

# A second container in each pod that carries messages to and from Kafka (docs/guides/kafka.md). It needs
# no user and no access rule. A change restarts the pods.
kafka:
  enabled: false
  site: ""  # Required: the name of this pair in Kafka. No other pair may have it.
  brokers: []  # The Kafka brokers to contact first, as HOST:PORT.
  # "MQTT_FILTER KAFKA_TOPIC", such as "hall/# plant". The first one that matches applies.
  out: []
  delivery: exactly_once  # For `out`. A server without transactions needs at_least_once.
  # "KAFKA_TOPIC MQTT_TOPIC", such as "orders orders/{key}". No filter of `out` may overlap the
  # MQTT topic, in which the key can stand for several levels.
  in: []
  inStart: latest  # Or earliest. Where to begin in a partition that has not been read before.
  # A Secret for TLS and SASL. Its key `kafka.properties` has settings of librdkafka, which can name
  # its other keys as /secrets/kafka/KEY. Changes apply at the next connection, without a restart.
  existingSecret: ""
  image:
    repository: ""  # Default: image.repository, followed by "-kafka".
    tag: ""  # Default: that of the broker.
  resources:
    requests:
      cpu: 100m
      memory: 512Mi
    limits:
      memory: 512Mi

# A Secret with the keys `replication-secret` and `metrics-token`, each at least 16 bytes long. If
# empty, the chart creates one. Set it for a tool that only renders the chart, such as Argo CD,
# because each rendering would make a new secret. For a pair that runs already, copy the keys of the
# chart's Secret: pods with different secrets do not pair.
existingSecret: ""

service:
  type: ClusterIP  # Or NodePort or LoadBalancer.
  annotations: {}
  # Only for NodePort and LoadBalancer. Local preserves the addresses of clients, but only the
  # primary's machine then accepts them. Default: Local for LoadBalancer, Cluster for NodePort.
  externalTrafficPolicy: ""
  loadBalancerClass: ""
  loadBalancerIP: ""  # Only for LoadBalancer: the address to ask for, such as the old broker's.
  loadBalancerSourceRanges: []
  externalIPs: []  # Addresses that your network routes to the machines of the cluster.
  # SingleStack (the default), PreferDualStack or RequireDualStack. With the last two, the broker
  # also listens on IPv6.
  ipFamilyPolicy: ""
  nodePorts: {}  # By the name of the port: mqtt, mqtts, ws, wss.

persistence:
  size: 8Gi
  storageClass: ""  # Default: the cluster's. Local disks are enough, because the pair replicates.
  # One claim for both pods, in place of a new one for each. Each pod uses a directory with its own
  # name. The claim must be ReadWriteMany unless the pods share a machine, and its loss takes both
  # copies of the data. To give each pod its own existing volume, leave this empty, and name the
  # claims data-NAME-0 and data-NAME-1. It cannot be changed after the installation.
  existingClaim: ""

# The broker sizes its buffers by the memory limit. A CPU limit would pause it, which delays
# heartbeats and can cause failovers.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
  limits:
    memory: 512Mi

podAntiAffinity:
  required: true  # false lets both pods share a machine, to try the chart on a single node.
  topologyKey: kubernetes.io/hostname
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}
# On OpenShift, set the three ids to null.
podSecurityContext:
  runAsUser: 1883
  runAsGroup: 1883
  fsGroup: 1883

# For files that `settings` name, such as bridge.file or auth.jwt_keys.
extraVolumes: []
extraVolumeMounts: []

# Both need the Prometheus Operator. Give them the labels by which your Prometheus selects them.
serviceMonitor:
  enabled: false
  labels: {}
prometheusRule:
  enabled: false
  labels: {}
