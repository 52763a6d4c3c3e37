"""A port that a test has chosen stays its own, before a server listens on it and after the server has gone."""

import socket
import unittest

from tests.support.processes import free_port


class Ports(unittest.TestCase):
    def assert_never_assigned(self, ports: set[int]) -> None:
        """Without reservations, dozens of these sockets would get one of the ports."""
        for attempt in range(4000):
            with socket.socket() as other:
                other.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, attempt % 2)
                other.bind((f"127.0.0.{1 + attempt % 3}", 0))
                self.assertNotIn(other.getsockname()[1], ports)

    def test_a_port_is_reserved_until_the_test_ends(self) -> None:
        ports = {free_port() for _ in range(200)}
        self.assertEqual(len(ports), 200)
        self.assert_never_assigned(ports)
        for port in ports:
            socket.create_server(("127.0.0.1", port)).close()
        self.assert_never_assigned(ports)
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", min(ports)))


if __name__ == "__main__":
    unittest.main()
