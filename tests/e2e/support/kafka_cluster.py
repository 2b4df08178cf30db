"""The stand-in for Kafka with several brokers, whose ids begin at 1."""

from support.kafka import Kafka, call, require_standin
from support.ports import free_port


class KafkaCluster(Kafka):
    """`address` lists all brokers. The faults of the base class affect only broker 1. With three or
    more brokers, min.insync.replicas is 2."""

    def __init__(self, size=3, **attributes):
        require_standin("the faults of a cluster")
        self.others = [f"127.0.0.1:{free_port()}" for _ in range(size - 1)]
        super().__init__()
        self.address = ",".join([self.address, *self.others])
        self.configure(**attributes)

    def _launch(self, *options):
        super()._launch(*options, *(f"--broker={address}" for address in self.others),
                        *(f"--direct=127.0.0.1:{free_port()}" for _ in self.others))

    def configure(self, **attributes):
        """Sets attributes of kafka_standin_state.Cluster."""
        self._command("configure", attributes)

    def fail_broker(self, node, silently=False):
        """Gives the broker's work to the next one. If `silently`, its connections stay open."""
        self._command("fail_broker", node, silently)

    def restore_broker(self, node):
        self._command("restore_broker", node)

    def truncate(self, topic, offset):
        """Loses the records of partition 0 from `offset` on."""
        self._command("truncate", topic, offset)

    def replicas(self, topic):
        *_, [(*_, [(*_, nodes, _)])] = call(self.leader(topic), "metadata", [topic], False)
        return len(nodes)
