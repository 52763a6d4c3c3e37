"""Debian's PgBouncer in transaction mode, in front of a test's PostgreSQL."""
import os
import socket
import subprocess
import tempfile

from .processes import free_port
from .system_programs import require_program
from .waiting import eventually

# The reset after every transaction makes any reliance on session state fail at once, and not only under load.
CONFIGURATION = """
[databases]
postgres = host=127.0.0.1 port={target} user=muster
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_reset_query = DISCARD ALL
server_reset_query_always = 1
"""


class PgBouncer:
    """Listens on `port` of loopback from its construction to close()."""

    def __init__(self, target):
        program = require_program("pgbouncer")
        self.port = free_port()
        with tempfile.NamedTemporaryFile("w", suffix=".ini") as file:
            file.write(CONFIGURATION.format(target=target, port=self.port))
            file.flush()
            os.chmod(file.name, 0o644)
            user = ["--user", "postgres"] if os.getuid() == 0 else []  # It refuses to run as root.
            self.process = subprocess.Popen([program, "--quiet", *user, file.name])
            eventually(self._listens, "PgBouncer does not listen")

    def _listens(self):
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def close(self):
        self.process.kill()
        self.process.wait()
