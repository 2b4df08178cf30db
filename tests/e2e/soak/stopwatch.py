"""Measures the gaps in the pair's service, in a process of its own. In the load's event loop, the
handshakes of all the other clients would delay this one, and so lengthen each gap."""

import asyncio
import contextlib
import itertools
import ssl
import subprocess
import sys
import time

from support import wire

PROBE_S = 0.025
GAP_MIN_S = 3 * PROBE_S
GIVE_UP_S = 1


class Stopwatch:
    """A client that pings every PROBE_S. Without a response it connects as often, in parallel, so
    that no timeout of TCP adds to a gap. `dial` returns an asyncio reader and writer."""

    def __init__(self, dial, **login):
        self.dial, self.login = dial, login
        self.served_at, self.newest = None, 0

    async def run(self):
        async with asyncio.TaskGroup() as attempts:
            for number in itertools.count():
                if not self.served_at or time.time() - self.served_at > 2 * PROBE_S:
                    attempts.create_task(self._ping(number))
                await asyncio.sleep(PROBE_S)

    async def _ping(self, number):
        with contextlib.suppress(OSError, EOFError), contextlib.ExitStack() as stack:
            reader, writer = await asyncio.wait_for(self.dial(), GIVE_UP_S)
            stack.callback(writer.transport.abort)
            request = wire.connect(f"tandemq-drill-soak-{number}", wire.V311, **self.login)
            response = b"\x20\x02\x00\x00"
            while number >= self.newest:
                writer.write(request)
                if await asyncio.wait_for(reader.readexactly(len(response)), GIVE_UP_S) != response:
                    return
                now = time.time()
                if self.served_at and now - self.served_at > GAP_MIN_S:
                    print(self.served_at, now, flush=True)
                self.served_at, self.newest = now, max(self.newest, number)
                request, response = wire.pingreq(), b"\xd0\x00"
                await asyncio.sleep(PROBE_S)


def start(host, port, trust, user, password):
    """Returns the process, which prints a line for each gap: its start and its end, as wall time in
    seconds. `trust` is an SSLContext."""
    authorities = b"".join(trust.get_ca_certs(binary_form=True))
    return subprocess.Popen(
        [sys.executable, "-m", __name__, host, str(port), authorities.hex(), user, password],
        stdout=subprocess.PIPE, text=True)


def main(host, port, authorities, user, password):
    trust = ssl.create_default_context(cadata=bytes.fromhex(authorities))
    asyncio.run(Stopwatch(lambda: asyncio.open_connection(host, port, ssl=trust), user=user,
                          password=password).run())


if __name__ == "__main__":
    main(*sys.argv[1:])
