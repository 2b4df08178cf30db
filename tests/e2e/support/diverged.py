"""Makes node `a` of a pair set aside records that `b`, which was forced to lead, lacks."""

import re

from support import wire

KEEP = {"session_expiry": 1000}


def tails(node):
    return node.ask_rows("diverged list")


def force_b(one, alone):
    """Leaves `a` stopped, with records that `b` lacks. Returns the result of `alone(a)`."""
    a, b = one.nodes
    with a.connected(client_id="reader", clean=False, props=KEEP) as reader:
        reader.subscribe(("t/#", 2), ("spBv1.0/#", 1))
    one.await_sync()
    b.kill()
    result = alone(a)
    a.kill()
    b.launch()
    one.promote(b, "--force")
    b.await_port()
    with b.connected() as sender:
        sender.publish("t/x", b"meanwhile", 1)
        sender.publish("own", b"own", 1, 2, retain=True)
    return result


def await_problem(one, pattern):
    """Waits until the problem set_aside matches on both nodes."""
    for node in one.nodes:
        one.until(lambda: re.fullmatch(pattern, node.problem("set_aside")),
                  f"'{pattern}' on {node.name}")


def set_aside(one, alone):
    """Returns the result of `alone(a)`, once `a` follows `b` and both report the problem."""
    result = force_b(one, alone)
    one.nodes[0].launch()
    one.await_sync()
    await_problem(one, "a: .*")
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


def expect_messages(one, *payloads):
    with one.connected(client_id="reader", clean=False, props=KEEP) as reader:
        for payload in ("meanwhile", *payloads):
            reader.take(payload)
        reader.expect_silence()
