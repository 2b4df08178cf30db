"""Microcontrollers that connect with TLS at the same moment, as after a failover."""

import asyncio
import contextlib
import resource
import socket
import ssl
import time

from support import wire
from support.tls_client import context

RETRY_S = 1.0


class SlowDevices:
    """Each device takes `delay_s` to respond to the server's part of the handshake, and has a
    persistent session and a will on status/NAME. Connections stay open until the `with` ends."""

    def __init__(self, authority, delay_s, host=None, login=wire.LOGIN):
        """`host` is the broker's address, if the broker is not on loopback."""
        self.host, self.login = host, login
        self.context, self.delay_s = context(authority), delay_s
        # The system's openssl.cnf may select P-384, which costs both sides several times as much.
        self.context.set_ecdh_curve("prime256v1")
        self.attempts = 0
        self.connections = []
        self.processor = None
        _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for connection in self.connections:
            connection.close()

    def connect(self, port, count, limit_s):
        """Returns how many devices got a CONNACK within `limit_s`."""
        self.attempts, self.processor = 0, asyncio.Lock()
        return asyncio.run(self.connect_all(port, count, limit_s))

    async def connect_all(self, port, count, limit_s):
        devices = [asyncio.create_task(self.keep_trying(port, f"device{n}")) for n in range(count)]
        done, _ = await asyncio.wait(devices, timeout=limit_s)
        for device in done:
            device.result()
        return len(done)

    async def keep_trying(self, port, name):
        while True:  # connect_all() limits the time.
            self.attempts += 1
            with contextlib.suppress(OSError), contextlib.ExitStack() as on_failure:
                connection = on_failure.enter_context(socket.socket())
                await self.try_once(connection, port, name)
                on_failure.pop_all()
                return self.connections.append(connection)
            await asyncio.sleep(RETRY_S)

    async def try_once(self, connection, port, name):
        loop = asyncio.get_running_loop()
        connection.setblocking(False)
        await loop.sock_connect(connection, (self.host or "127.0.0.1", port))
        incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        tls = self.context.wrap_bio(incoming, outgoing, server_hostname=self.host or "localhost")

        async def exchange():
            await loop.sock_sendall(connection, outgoing.read())
            if not (data := await loop.sock_recv(connection, 8_192)):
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

        # With TLS 1.3, the client's Finished is still unsent.
        await asyncio.sleep(await shake_hands() + self.delay_s - time.monotonic())
        will = wire.Will(f"status/{name}", qos=1)
        tls.write(wire.connect(name, wire.V311, clean=False, will=will, login=self.login))
        connack = await read_connack()
        assert connack in (b"\x20\x02\x00\x00", b"\x20\x02\x01\x00"), connack
