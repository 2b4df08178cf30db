"""A QEMU guest with Debian's kernel, for loads beyond this machine's limit on open files. It has no
network, and sees this machine's files read-only. The processor is emulated, because a guest with
KVM may not boot on a machine that is itself virtual. The guest's clock counts instructions, so a
busy machine causes no timeouts in it."""

import os
import re
import shlex
import shutil
import subprocess

from support.other_brokers import output_of, unpack
from support.paths import LIBRARIES

MODULES = ("drivers/virtio", "net/9p", "fs/9p", "fs/netfs", "fs/fscache")
# The guest writes only to /run and /dev/shm, because the programs under test may be in /tmp. Its
# kernel holds both ends of each connection, so it gets more pages for TCP than by default.
INIT = """#!/busybox sh
/busybox mkdir -p /bin /proc /host
/busybox --install -s /bin
mount -t proc proc /proc
depmod
modprobe -a virtio_pci 9pnet_virtio 9p
mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
mount -t proc proc /host/proc
mount -t sysfs sys /host/sys
mount -t devtmpfs dev /host/dev
mkdir /host/dev/shm
mount -t tmpfs shm /host/dev/shm
mount -t tmpfs run /host/run
ip link set lo up
ulimit -n 1048576
echo 500000 500000 500000 > /proc/sys/net/ipv4/tcp_mem
chroot /host /usr/bin/env {command}
echo "exit status $?"
poweroff -f
"""


def make_initramfs(root, directory, command):
    tree = directory / "initramfs"
    modules = next(root.glob("usr/lib/modules/*"))
    # Newer kernels have merged some of these directories, or have their modules built in.
    for name in (name for name in MODULES if (modules / "kernel" / name).exists()):
        shutil.copytree(modules / "kernel" / name, tree / "lib/modules" / modules.name / name)
    shutil.copy(root / "usr/bin/busybox", tree)
    settings = [f"{name}={value}" for name, value in os.environ.items()
                if name in ("TANDEMQD", "TANDEMQCTL")]
    (tree / "init").write_text(
        INIT.format(command=shlex.join(["TMPDIR=/run", *settings, *map(str, command)])))
    (tree / "init").chmod(0o755)
    subprocess.run("./busybox find . | ./busybox cpio -o -H newc > ../initramfs.cpio", shell=True,
                   cwd=tree, check=True, capture_output=True)
    return directory / "initramfs.cpio"


def run_in_guest(directory, command, memory_mb, timeout_s):
    """Runs the command as root in a new guest, expects exit status 0, and returns its output."""
    kernel = re.search(r"Depends: (\S+)", output_of("apt-cache", "depends", "linux-image-amd64"))[1]
    root = unpack("qemu-system-x86", "busybox-static", kernel)
    console = directory / "console.log"
    subprocess.run(
        [root / "usr/bin/qemu-system-x86_64", "-accel", "tcg", "-icount", "shift=0", "-cpu", "max",
         "-m", str(memory_mb), "-nodefaults", "-display", "none", "-no-reboot",
         "-L", root / "usr/share/qemu", "-L", root / "usr/share/seabios",
         "-serial", f"file:{console}", "-kernel", next(root.glob("boot/vmlinuz-*")),
         "-initrd", make_initramfs(root, directory, command),
         "-append", "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off",
         "-virtfs", "local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap"],
        env={**os.environ, "LD_LIBRARY_PATH": str(root / LIBRARIES),
             "QEMU_MODULE_DIR": str(root / LIBRARIES / "qemu")}, check=True, timeout=timeout_s)
    output = console.read_text(errors="replace")
    assert "exit status 0" in output.splitlines(), output
    return output
