"""Finds out by trying what this machine permits. Root in a container may lack what an ordinary user
has elsewhere, so the user id says nothing."""

import functools
import subprocess

import pytest

# Each is a shell command that leaves nothing behind.
NETWORK_NAMESPACES = ("network namespaces", "ip netns add tandemq-probe-$$ && "
                      "ip netns delete tandemq-probe-$$")
MOUNTS = ("mount namespaces", "unshare --mount mount -t tmpfs tmpfs /tmp")
USER_MOUNTS = ("user and mount namespaces",
               "unshare --map-root-user --mount mount -t tmpfs tmpfs /tmp")


@functools.cache
def missing(capability):
    """Returns why this process cannot use `capability`, or an empty string if it can."""
    name, probe = capability
    done = subprocess.run(["sh", "-c", probe], capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else f"needs {name}: {' '.join(done.stderr.split())}"


def require(capability):
    """Skips the test with the reason if `capability` is missing."""
    if reason := missing(capability):
        pytest.skip(reason)
