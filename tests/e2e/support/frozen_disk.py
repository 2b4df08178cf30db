"""ext4 file systems on loop devices, which a test can freeze, fill, or copy as a power cut would
leave them."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile

import pytest

from support.capabilities import LOOP_MOUNTS, require
from support.wait import wait_until

IMAGE_BYTES = 256 << 20  # Sparse.
LIFETIME_S = 900
# Waits for the end of its input, so it also cleans up after a test that was killed.
CLEANER = ('timeout "$1" cat; fsfreeze --unfreeze "$0/mount"; '
           'umount --lazy "$0/mount" && rm -r "$0"')


class Disk:
    def __init__(self, size=IMAGE_BYTES, original=None, lifetime_s=LIFETIME_S):
        """Mounts an empty disk of `size` bytes, or a copy of `original` that lacks everything that
        is only in the page cache. A `lifetime_s` of 0 keeps the disk until this process ends. A
        copy lives as long as its original was allowed to."""
        self.lifetime_s = original.lifetime_s if original else lifetime_s
        directory = pathlib.Path(tempfile.mkdtemp(prefix="tandemq-disk-"))
        self.path, self._image = directory / "mount", directory / "image"
        self.path.mkdir()
        self._cleaner = subprocess.Popen(
            ["sh", "-c", CLEANER, directory, str(self.lifetime_s)], stdin=subprocess.PIPE,
            stderr=subprocess.DEVNULL, start_new_session=True)
        if original:
            wait_until(lambda: original.copy_image(self._image), "a consistent copy of the disk")
        else:
            self._image.touch()
            os.truncate(self._image, size)
            subprocess.run(["mkfs.ext4", "-q", self._image], check=True)
        subprocess.run(["mount", "-o", "loop", self._image, self.path], check=True)

    def copy_image(self, target):
        """Returns whether the copy is consistent, which it is if the device was idle meanwhile."""
        device = self.path.stat().st_dev
        counters = pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        before = counters.read_text()
        subprocess.run(["cp", "--sparse=always", self._image, target], check=True)
        return counters.read_text() == before

    def free_bytes(self):
        return shutil.disk_usage(self.path).free

    def fill(self, free):
        """Leaves `free` bytes, until make_room()."""
        with open(self.path / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, self.free_bytes() - free)

    def occupy(self, size):
        """Takes `size` further bytes, until make_room()."""
        with open(self.path / "filler", "ab") as filler:
            os.posix_fallocate(filler.fileno(), filler.tell(), size)

    def make_room(self):
        (self.path / "filler").unlink()

    def adopt(self, daemon):
        """Restarts `daemon` with its data on this disk."""
        daemon.stop()
        data = daemon.directory / "data"
        data.symlink_to(shutil.move(data, self.path / "data"))
        daemon.options = (*daemon.options, "--store.low_bytes=16M", "--store.min_free_bytes=2M")
        daemon.begin()
        daemon.disk = self

    @contextlib.contextmanager
    def frozen(self):
        assert self.path.is_mount(), "this would freeze the file system around it"
        subprocess.run(["fsfreeze", "--freeze", self.path], check=True)
        try:
            yield
        finally:
            subprocess.run(["fsfreeze", "--unfreeze", self.path], check=True)

    def close(self):
        self._cleaner.communicate()


@contextlib.contextmanager
def own_disks():
    """Yields a function that moves a daemon, or both nodes of a pair, to new disks. Each then has
    the attribute `disk`. The roles of a pair are swapped."""
    with contextlib.ExitStack() as stack:
        def adopt(daemon):
            stack.enter_context(contextlib.closing(Disk())).adopt(daemon)

        def move(pair):
            if not hasattr(pair, "standby"):
                adopt(pair)
                return pair
            pair.await_sync()
            adopt(pair.standby)
            pair.await_sync()
            pair.switch_over(pair.primary)
            pair.await_sync()
            adopt(pair.standby)
            pair.await_sync()
            return pair

        yield move


@pytest.fixture
def on_disks():
    """See own_disks(). Name it before the fixtures that start daemons, so that it ends last."""
    require(LOOP_MOUNTS)
    with own_disks() as move:
        yield move
