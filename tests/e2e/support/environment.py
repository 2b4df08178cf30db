"""Keeps the caller's environment from the programs under test: settings of tandemqd, proxies, the
locale, and the variables of sudo, systemd, Kubernetes, etcd or PostgreSQL."""

import os
import re

# These locate programs and files, control the tests, or are set by paths.py.
KEPT = re.compile(r"PATH|HOME|TMPDIR|LD_LIBRARY_PATH|TERM|CI|PYTEST_.*|PYTHONPATH|container|KAFKA"
                  r"|MOSQUITTO_(2_1|PLUGINS)|OPENAPI_MISMATCHES|TANDEMQD|TANDEMQCTL"
                  r"|TANDEMQ_(SEED|SPARKPLUG_PLUS|LOGIN_CACHE_DIR)")


def clear(only_settings):
    """Removes all other variables, or with `only_settings` those that begin with TANDEMQ_."""
    for name in list(os.environ):
        if not KEPT.fullmatch(name) and (name.startswith("TANDEMQ_") or not only_settings):
            del os.environ[name]
    os.environ["LANG"] = "C.UTF-8"
