"""Damages files as a failing disk does."""

import os


def overwrite(path, offset, size):
    """Inverts bytes on the disk, and drops the file from the page cache."""
    with open(path, "r+b", buffering=0) as file:
        old = os.pread(file.fileno(), size, offset)
        os.pwrite(file.fileno(), bytes(byte ^ 0xFF for byte in old), offset)
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
