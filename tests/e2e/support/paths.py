"""The repository and the programs under test. TANDEMQD and TANDEMQCTL name other builds."""

import os
import pathlib
import sysconfig
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[3]
SUPPORT = ROOT / "tests/e2e/support"
DAEMON = os.environ.get("TANDEMQD", str(ROOT / "build/release/tandemqd"))
CTL = os.environ.get("TANDEMQCTL", str(ROOT / "build/release/tandemqctl"))
BENCH = ROOT / "build/release/tandemq_bench"
UNPACKED = ROOT / "build/tools/root"  # The files of the packages behind TOOLS.
LIBRARIES = f"usr/lib/{sysconfig.get_config_var('MULTIARCH')}"  # Below UNPACKED.
TOOLS = ROOT / "build/tools/bin"  # The servers that `make dev-deps` has unpacked.

os.environ["PATH"] = os.pathsep.join([str(TOOLS), os.environ["PATH"], "/usr/sbin", "/sbin"])

# The programs behave as on a host, also if the tests run in a container.
os.environ["container"] = "host"

# Daemons keep their verified logins here, in a file for each data.dir. The directory is removed when
# this process ends. Some daemons run as other users.
LOGIN_CACHE = tempfile.TemporaryDirectory(
    prefix="tandemq-caches-", dir="/dev/shm" if os.access("/dev/shm", os.W_OK) else None)
os.chmod(LOGIN_CACHE.name, 0o1777)
os.environ["TANDEMQ_LOGIN_CACHE_DIR"] = LOGIN_CACHE.name
