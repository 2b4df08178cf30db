"""The container images of this tree."""

import functools
import subprocess

from support.packages import make
from support.paths import ROOT


@functools.cache
def _built(arch):
    """Runs `make image`, and returns the architecture of the images."""
    make("image", *([f"ARCH={arch}"] if arch else []))
    return arch or subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()


def image_file(name="tandemq", arch=None):
    """Returns the path of an image's tar file. The first call in a process builds the images."""
    [file] = (ROOT / "build/image").glob(f"{name}_*_{_built(arch)}.tar")
    return file
