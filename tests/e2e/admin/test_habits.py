"""The habits that operators and scripts bring from Mosquitto and from other command-line tools."""

import json
import os
import pathlib
import subprocess
import tempfile

import pytest

from support.capabilities import OTHER_USER, require
from support.ctl import TIMEOUT_S, Ctl, ctl_of, end
from support.paths import CTL, DAEMON, ROOT
from support.ports import free_port
from support.wait import wait_until

pytestmark = pytest.mark.once

NOBODY = 65534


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


def start_as_nobody(program, words, variables, log):
    """Runs the program through a descriptor, because the build directory may be private."""
    with open(program, "rb") as file, log.open("ab") as output:
        return subprocess.Popen([f"/proc/self/fd/{file.fileno()}", *words],
                                pass_fds=[file.fileno()],
                                env=os.environ | variables, user=NOBODY, group=NOBODY,
                                extra_groups=[], cwd="/", stdout=output, stderr=output)


@pytest.mark.parametrize("variable, settings, data", [
    ("HOME", "", ".local/state/tandemq/data"), ("XDG_STATE_HOME", "", "tandemq/data"),
    ("HOME", "data.dir = {}/chosen", "chosen")], ids=["home", "xdg", "chosen"])
def test_a_user_without_root_runs_a_broker_and_finds_it(variable, settings, data):
    require(OTHER_USER)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as home:
        os.chown(home, NOBODY, NOBODY)
        config, log = pathlib.Path(home, "own.conf"), pathlib.Path(home, "log")
        config.write_text(f"listener = mqtt://127.0.0.1:{free_port()}\n{settings.format(home)}\n")
        config.chmod(0o644)
        variables = {variable: home}
        broker = start_as_nobody(DAEMON, [f"--config={config}", "--admin.http="], variables, log)
        try:
            wait_until(
                lambda: start_as_nobody(CTL, ["status"], variables, log).wait(TIMEOUT_S) == 0,
                "tandemqctl to find the broker", log.read_text)
            assert pathlib.Path(home, data, "store").is_dir()
        finally:
            end(broker)


def test_bash_completes_the_name_of_a_client(daemon):
    broker = daemon()
    script = f"""tandemqctl() {{ '{CTL}' "$@"; }}; source '{ROOT}/packaging/completion.bash'
        COMP_LINE=$1 COMP_POINT=${{#1}}; _tandemqctl tandemqctl "$2"; echo "${{COMPREPLY[@]}}" """
    with broker.connected(client_id="meter:7"), broker.connected(client_id="meter$(id)"):
        for typed, part, offered in (("clients kick me", "me", "meter:7"),
                                     ("publ", "publ", "publish"),
                                     ("drops --client=meter:", "", "7")):
            line = f"tandemqctl --socket={ctl_of(broker).socket} {typed}"
            assert subprocess.check_output(["bash", "-c", script, "bash", line, part], text=True,
                                           timeout=TIMEOUT_S).split() == [offered]


def test_rules_are_checked_alike_with_and_without_a_broker(daemon, tmp_path):
    tools, draft = (ctl_of(daemon()), Ctl(tmp_path / "none.sock")), tmp_path / "draft"
    for rules, status in (("pattern read hall/%u/#", 0), ("topic read a/#/b", 1), ("dance", 1)):
        draft.write_text(rules + "\n")
        online, offline = (ctl.run("--json", "acl", "check", f"--file={draft}") for ctl in tools)
        assert online.returncode == offline.returncode == status
        assert online.stdout == offline.stdout
