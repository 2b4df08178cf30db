"""The console guide's single sign-on with oauth2-proxy, which micromamba installs into build."""

import os
import shutil
import subprocess

from support.browser import run_browser_tests
from support.paths import ROOT

VERSION = "7.15.1"


def test_the_configuration_of_the_guide(tmp_path, monkeypatch):
    prefix = ROOT / f"build/oauth2-proxy-{VERSION}"
    if not (prefix / "bin/oauth2-proxy").exists():
        assert shutil.which("micromamba"), "install micromamba: oauth2-proxy is from conda-forge"
        subprocess.run(["micromamba", "create", "-q", "-y", "-p", prefix, "--override-channels",
                        "-c", "conda-forge", f"oauth2-proxy={VERSION}"], check=True)
    monkeypatch.setenv("PATH", str(prefix / "bin"), prepend=os.pathsep)
    run_browser_tests(ROOT / "tests/e2e/console/oauth2_proxy.mjs", tmp_path)
