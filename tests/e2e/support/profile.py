"""The strict profile: daemons run as in a plant, with logins and access rules.

Only the user `plant` may log in, and the clients of the tests do so by default. All other
identities have no rights. This user is also trusted as a bridge and as a sink, unless the test sets
auth.trust. A test that needs other logins or rules sets one of ACCESS_SETTINGS, in its options or
its configuration file, and then gets none of the profile's. OPEN is the shortest way to do that.
"""

import pathlib

from support import wire
from support.logins import reload, scram_line

USER, PASSWORD = wire.LOGIN
TOOL_LOGIN = ("-u", USER, "-P", PASSWORD)  # For mosquitto_pub and mosquitto_sub.
PASSWORDS = scram_line(USER, PASSWORD)
RULES = f"""user {USER}
topic readwrite #
topic read $SYS/#
topic deny restricted/#
pattern write $SYS/broker/connection/%c/state
"""
OPEN = "--auth.anonymous=true"  # No logins and no access rules.
# The reserve file has half this size. To fill the usual 64 MB on a tmpfs is a third of a start.
SMALL_RESERVE = "--store.min_free_bytes=2M"
ACCESS_SETTINGS = ("auth.anonymous", "auth.password_file", "auth.acl_file", "auth.jwt_keys",
                   "auth.http_url")

# The variants of a test. With the shipped settings, a quiet broker never moves its connections to a
# network thread, so the second variant forces that.
THREADS = {"shipped": {},
           "always": {"threads.net": 2, "threads.net_always": "true"},
           "none": {"threads.net": 0}}
threads = "always"  # The current variant. Benchmarks and long tests have only this one.


def thread_options(own=()):
    """Returns the options of the current variant, except for the settings in `own`."""
    return [f"--{key}={value}" for key, value in THREADS[threads].items() if key not in own]


def switch_off():
    """From now on clients are anonymous, and daemons have no access rules and the default of
    threads.net. Benchmarks measure that."""
    wire.logs_in = False


def strict_options(directory, options):
    """Returns the options that the profile adds to the test's `options`, and the login that clients
    then use, or None. Writes the password file and the ACL file into `directory`."""
    own = _settings_in(options)
    if not wire.logs_in:
        return [] if own.intersection(ACCESS_SETTINGS) else [OPEN], None
    added = thread_options(own)
    if "store.min_free_bytes" not in own:
        added.append(SMALL_RESERVE)
    if own.intersection(ACCESS_SETTINGS):
        return added, None
    added.append("--auth.anonymous=false")
    if "auth.trust" not in own:
        added += [f"--auth.trust={role} user {USER}" for role in ("bridge", "sink")]
    for setting, name, text in (("password_file", "passwd", PASSWORDS), ("acl_file", "acl", RULES)):
        path = directory / name
        if not path.exists():  # A restart keeps the changes of the test.
            path.touch(0o600)
            path.write_text(text)
        added.append(f"--auth.{setting}={path}")
    return added, wire.LOGIN


def add_rules(broker, rules):
    """Appends lines to the profile's ACL of a running daemon, and waits until they are in force."""
    with (broker.directory / "acl").open("a") as acl:
        acl.write(rules + "\n")
    reload(broker)


def _settings_in(options):
    lines = [option.removeprefix("--") for option in options]
    for option in options:
        if option.startswith("--config="):
            lines += pathlib.Path(option.removeprefix("--config=")).read_text().splitlines()
    return {line.partition("=")[0].strip() for line in lines}
