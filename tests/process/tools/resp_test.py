"""The RESP client of the harness, against a socket that plays the server."""

import asyncio
import socket
import unittest
from typing import Any

from tests.harness.resp import AsyncConnection, Connection, encode

REPLIES = {
    b"+OK\r\n": "+OK",
    b"-ERR no\r\n": "-ERR no",
    b":-1\r\n": ":-1",
    b",1.5\r\n": ",1.5",
    b"$-1\r\n": "$-1",
    b"_\r\n": "_",
    b"$0\r\n\r\n": b"",
    b"$4\r\n\r\n-1\r\n": b"\r\n-1",
    b"*0\r\n": [],
    b"%1\r\n+a\r\n~2\r\n:1\r\n*-1\r\n": ["+a", [":1", "*-1"]],
}


class RespTest(unittest.TestCase):
    def test_words_are_bytes_text_or_numbers(self) -> None:
        self.assertEqual(encode(b"\0", "\xff", 12), b"*3\r\n$1\r\n\0\r\n$1\r\n\xff\r\n$2\r\n12\r\n")

    def test_a_connection_reads_each_type_and_then_reports_its_end(self) -> None:
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        connection = self.enterContext(Connection(listener.getsockname()[1]))
        server = self.enterContext(listener.accept()[0])
        server.sendall(b"".join(REPLIES))
        server.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.run_pipeline([["PING"]] * len(REPLIES)), [*REPLIES.values()])
        self.assertEqual(connection.shape, b"*%~")
        self.assertRaises(ConnectionResetError, connection.read)

    def test_an_asynchronous_connection_reads_the_same(self) -> None:
        client, server = (self.enterContext(x) for x in socket.socketpair())
        server.sendall(b"".join(REPLIES))
        server.shutdown(socket.SHUT_WR)

        async def read_all() -> list[Any]:
            connection = AsyncConnection(*await asyncio.open_connection(sock=client))
            replies = await connection.run_pipeline([["PING"]] * len(REPLIES))
            with self.assertRaises(EOFError):
                await connection.read()
            connection.writer.close()
            return replies

        self.assertEqual(asyncio.run(read_all()), [*REPLIES.values()])


if __name__ == "__main__":
    unittest.main()
