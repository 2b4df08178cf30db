"""The CPU time of another process, including that of its threads that have ended.

A sum over /proc/PID/task would lose the time of the daemon's workers, which exit when idle."""

import ctypes
import os
import time


def cpu_s(pid):
    clock = ctypes.c_int()
    if error := ctypes.CDLL(None).clock_getcpuclockid(int(pid), ctypes.byref(clock)):
        raise OSError(error, f"process {pid}: {os.strerror(error)}")
    return time.clock_gettime(clock.value)


def cpu_us(pid):
    return cpu_s(pid) * 1e6
