"""Bridges of Mosquitto in common shapes: the same messages cross with Mosquitto as the edge and with
tandemq after the import, or the report of the import names the difference."""

import pytest

from support.bridge_shapes import OUT_AND_IN, V311, Shape, compare_with_mosquitto

SHAPES = {
    "plain": Shape(OUT_AND_IN, ["property"], ["waiting"]),
    "comments": Shape(("topic a/# OUT 2 # up", "topic b/# In # QoS 0", 'topic c/x Both 1 "" # c',
                       "keepalive_interval 30 # seconds"), ["property"],
                      address="address {hub} # the hub"),
    "prefixes": Shape(("topic # out 1 a/ plant/", "topic # in 2 hub/ b/", "topic c/# out 1",
                       'topic "" out 1 c/x single'), ["property", "parent"]),
    "tls": Shape((*OUT_AND_IN, "bridge_cafile {ca}", "bridge_tls_version tlsv1.2",
                  "remote_username plant7", "remote_password two words"), ["property"]),
    "both": Shape(("topic a/# both 2", "topic b/# both 0", V311)),
    "clean_session": Shape((*OUT_AND_IN, V311, "cleansession true"), ["waiting from edge"],
                           ["waiting"]),
    "mqtt5": Shape(("topic a/# both 2", "bridge_protocol_version mqttv50", "notifications true"),
                   ["qos2 from edge"], ["waiting"]),
    "cloud": Shape((*OUT_AND_IN, V311, "bridge_outgoing_retain false",
                    "bridge_max_packet_size 500")),
    "mqtt31": Shape((*OUT_AND_IN, "bridge_protocol_version mqttv31", "try_private false")),
    "state": Shape(("topic a/# out 0", "topic b/# in 0", V311, "notifications true",
                    "notification_topic link/up"), [], ["changed"]),
    "shared": Shape(("topic $share/g/a/# out 1", "topic $share/g/b/# in 1", V311,
                     "notifications true", "notifications_local_only true")),
}


@pytest.mark.parametrize("name", SHAPES)
def test_the_same_messages_cross_or_the_report_names_the_difference(daemon, tmp_path, name):
    compare_with_mosquitto(daemon, tmp_path, SHAPES[name])
