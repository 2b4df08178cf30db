"""Microcontrollers that connect with TLS at the same moment, as after a failover."""

import asyncio
import contextlib
import resource
import ssl
import time

from support import wire

RETRY_S = 1.0


class SlowDevices:
    """Each device takes `delay_s` to respond to the server's part of the handshake."""

    def __init__(self, port, context, delay_s):
        self.port, self.context, self.delay_s = port, context, delay_s
        self.attempts = 0
        self.connections = []
        self.processor = asyncio.Lock()
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))

    def connect(self, count, limit_s):
        """Returns how many devices got a CONNACK within `limit_s`, and the seconds that passed."""
        return asyncio.run(self.connect_all(count, limit_s))

    async def connect_all(self, count, limit_s):
        began = time.monotonic()
        devices = [asyncio.create_task(self.keep_trying(f"device{n}")) for n in range(count)]
        done, _ = await asyncio.wait(devices, timeout=limit_s)
        seconds = time.monotonic() - began
        for device in done:
            device.result()
        for connection in self.connections:
            connection.close()
        return len(done), seconds

    async def keep_trying(self, name):
        while True:  # connect_all() limits the time.
            self.attempts += 1
            with contextlib.suppress(OSError):
                return await self.try_once(name)
            await asyncio.sleep(RETRY_S)

    async def try_once(self, name):
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        tls = self.context.wrap_bio(incoming, outgoing, server_hostname="localhost")

        async def exchange():
            writer.write(outgoing.read())
            if not (data := await reader.read(65_536)):
                raise ConnectionResetError
            incoming.write(data)

        async def shake_hands():
            """Returns when the server's part arrived. The devices share one processor, and take
            turns with it so that the wait counts towards their delay."""
            while True:
                arrived_at = time.monotonic()
                async with self.processor:
                    await asyncio.sleep(0)
                    with contextlib.suppress(ssl.SSLWantReadError):
                        tls.do_handshake()
                        return arrived_at
                await exchange()

        async def read_connack():
            while True:
                await exchange()
                with contextlib.suppress(ssl.SSLWantReadError):
                    return tls.read(4)

        with contextlib.ExitStack() as on_failure:
            on_failure.callback(writer.close)
            # With TLS 1.3, the client's Finished is still unsent.
            await asyncio.sleep(await shake_hands() + self.delay_s - time.monotonic())
            tls.write(wire.connect(name, wire.V311))
            connack = await read_connack()
            assert connack == b"\x20\x02\x00\x00", connack
            on_failure.pop_all()
        self.connections.append(writer)
