"""Makes node `a` of a pair set aside records that `b`, which was forced to lead, lacks."""

import re

from support import wire

KEEP = {"session_expiry": 1000}


def tails(node):
    return node.ask_rows("diverged list")


def force_b(pair, alone):
    """Leaves `a` stopped, with records that `b` lacks. Returns the result of `alone(a)`."""
    a, b = pair.nodes
    with a.connected(client_id="reader", clean=False, props=KEEP) as reader:
        reader.subscribe(("t/#", 2), ("spBv1.0/#", 1))
    pair.await_sync()
    b.kill()
    result = alone(a)
    a.kill()
    b.launch()
    pair.promote(b, "--force")
    b.await_port()
    with b.connected() as sender:
        sender.publish("t/x", b"meanwhile", 1)
        sender.publish("own", b"own", 1, 2, retain=True)
    return result


def await_problem(pair, pattern):
    """Waits until the problem set_aside matches on both nodes."""
    for node in pair.nodes:
        pair.until(lambda: re.fullmatch(pattern, node.problem("set_aside")),
                   f"'{pattern}' on {node.name}")


def set_aside(pair, alone):
    """Returns the result of `alone(a)`, once `a` follows `b` and both report the problem."""
    result = force_b(pair, alone)
    pair.nodes[0].launch()
    pair.await_sync()
    await_problem(pair, "a: .*")
    return result


def publishing(*topics, payload=b""):
    """Returns a function for force_b(). Each payload begins with the index of its topic."""
    def publish(node):
        with node.connected() as sender:
            for index, topic in enumerate(topics):
                sender.send(wire.publish(topic, b"%d" % index + payload, 1, index + 1))
                if index % 10 == 9 or index == len(topics) - 1:
                    for _ in range(index % 10 + 1):
                        sender.expect(wire.PUBACK)
    return publish


def expect_messages(pair, *payloads):
    with pair.connected(client_id="reader", clean=False, props=KEEP) as reader:
        for payload in ("meanwhile", *payloads):
            reader.take(payload)
        reader.expect_silence()
