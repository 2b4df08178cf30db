"""The habits that operators and scripts bring from Mosquitto and from other command-line tools."""

import json

import pytest

from support.ctl import Ctl, ctl_of

pytestmark = pytest.mark.once


def test_errors_are_json_with_the_same_text(daemon, tmp_path):
    ctl, stopped = ctl_of(daemon()), Ctl(tmp_path / "none.sock")
    for tool, code, words in ((ctl, 2, ["dance"]), (ctl, 2, ["status", "--socket"]),
                              (ctl, 2, ["help", "dance"]), (ctl, 1, ["clients", "kick", 'a"b']),
                              (ctl, 1, ["queue", "peek", "x"]), (stopped, 2, ["status"])):
        error = json.loads(tool.refused("--json", *words, code=code))["error"]
        assert tool.refused(*words, code=code) == f"tandemqctl: {error}\n"


def test_a_missing_object_is_status_1_and_an_empty_search_is_status_0(daemon):
    ctl = ctl_of(daemon())
    for command in ("clients show", "clients kick", "sessions delete", "queue peek", "queue purge",
                    "retained get", "retained delete", "bridge show", "bridge pause",
                    "passwd delete", "admin delete", "config unset", "diverged show"):
        assert "'absent'" in ctl.refused(*command.split(), "absent"), command
    for command in ("clients list --user=absent", "subscriptions list --client=absent",
                    "retained list absent", "retained delete absent/#", "explain absent",
                    "passwd list --search=absent", "events --client=absent"):
        ctl.text(*command.split())


def test_config_get_prints_only_the_value(daemon):
    broker = daemon("--limits.max_inflight=17")
    ctl = ctl_of(broker)
    assert ctl.text("config", "get", "limits.max_inflight") == "17\n"
    assert ctl.record("config", "get", "limits.max_inflight")["value"] == "17"
    assert ctl.text("config", "get", "listener") == f"mqtt://127.0.0.1:{broker.port}\n"
    assert "'limits.max_inflight'?" in ctl.refused("config", "get", "limits.max_inflite")
