"""Each bridge option of Debian's Mosquitto that the import keeps, compared with that Mosquitto."""

import pytest

from support.bridge_shapes import ALPN, OUT_AND_IN, V311, Shape, compare_with_mosquitto

LOGIN = ("remote_username plant7", "remote_password two words")
TLS = ("bridge_cafile {ca}", *LOGIN)
STATE = "notifications true"
WAITING = ["waiting"]


def usual(*lines, **more):
    return Shape((*OUT_AND_IN, V311, *lines), **more)


OPTIONS = {
    "connection": usual(outage=WAITING, note="has the name of this machine"),
    "address": usual(address="address {hub} 127.0.0.1:1", note="first address that responds"),
    "addresses,round_robin": usual("round_robin true", address="addresses 127.0.0.1:1 {hub}"),
    "bridge_alpn": usual(*TLS, f"bridge_alpn {ALPN}"),
    "bridge_attempt_unsubscribe": usual("bridge_attempt_unsubscribe false"),
    "bridge_cafile": usual(*TLS),
    "bridge_cafile:common-name": usual(*TLS, server={"san": None, "subject": "/CN=127.0.0.1"}),
    "bridge_capath": usual("bridge_capath {capath}", *LOGIN),
    "bridge_certfile,bridge_keyfile": usual(*TLS, "bridge_certfile {own.cert}",
                                            "bridge_keyfile {own.key}"),
    "bridge_insecure": usual(*TLS, "bridge_insecure true", server={"san": None},
                             note="server_name=NAME"),
    "bridge_max_packet_size": usual("bridge_max_packet_size 500"),
    "bridge_outgoing_retain": usual("bridge_outgoing_retain false", STATE),
    "bridge_protocol_version:unset": Shape(OUT_AND_IN, ["property"], WAITING),
    "bridge_protocol_version:3.1": usual("bridge_protocol_version mqttv31"),
    "bridge_protocol_version:5": usual("bridge_protocol_version mqttv50", outage=WAITING),
    "bridge_require_ocsp": usual(*TLS, "bridge_require_ocsp false"),
    "bridge_tls_version": usual(*TLS, "bridge_tls_version tlsv1.2"),
    "cleansession": usual("cleansession true", differs=["waiting from edge"], outage=WAITING),
    "clientid,username,password": usual("clientid old", "username plant7", "password secret"),
    "keepalive_interval": usual("keepalive_interval 17"),
    "local_cleansession": usual("cleansession true", "local_cleansession false", outage=WAITING),
    "local_clientid": usual("local_clientid inner", STATE),
    "local_username,local_password": usual("local_username inner", "local_password secret",
                                           note="do not apply to a bridge"),
    "notification_topic": usual(STATE, "notification_topic link/up"),
    "notifications": usual(STATE, outage=WAITING),
    "notifications_local_only": usual(STATE, "notifications_local_only true", outage=WAITING),
    "remote_clientid": usual("remote_clientid plant 7", STATE),
    "remote_username,remote_password": usual(*LOGIN),
    "restart_timeout": usual("restart_timeout 1 2", outage=WAITING, note="up to a minute"),
    "start_type,idle_timeout,threshold": usual("start_type automatic", "idle_timeout 1",
                                               "threshold 1000"),
    "topic": usual("topic c/#"),
    "topic:shared-in": usual("topic # in 2 x/ $share/g/c/", outage=WAITING),
    "topic:shared-out": usual("topic # out 2 $share/g/c/ x/", outage=WAITING),
    "try_private": usual("try_private false"),
}


@pytest.mark.parametrize("option", OPTIONS)
def test_an_option_keeps_its_meaning(daemon, tmp_path, option):
    compare_with_mosquitto(daemon, tmp_path, OPTIONS[option])
