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
