"""A TCP relay before a server, which does to its connections what networks do. It needs no privileges, as network
namespaces would, and only whoever connects through it is hurt:

    half_die()   connections that are there pass nothing from now on, new ones are carried: a NAT that forgot them, or a
                 laptop that changed its network. Until revive().
    cut()        nothing passes, of new connections neither. Until mend().
    delay        by how many seconds each piece is late, in each direction; it does not lower the rate
    up, down     the Lane of each direction, with its rate and its bytes so far; all connections share it
    make_far()   sets the delay and the rates of a distant home
    blip()       connections that are there are closed; new ones are carried

`carried` counts the connections so far. Whoever listens is given each piece before it goes on: `heed(connection, upwards,
piece)`, upwards being towards the server; it runs on a thread for each direction.

What passes nothing passes no end of a connection either: both sides have to notice by themselves."""
import contextlib
import queue
import socket
import threading
import time

CONNECT_S = 5
PIECE_BYTES = 1 << 16
MAX_PIECES_IN_FLIGHT = 256  # In one direction of a connection.
FAR_ROUND_TRIP_S, FAR_UP_BYTES_PER_S = 0.15, 1e6


class Lane:
    """One direction of a link. `bytes_per_s` is None for no limit, and `bytes` counts what has entered it."""

    PIECE_S = 0.02  # The longest that one piece occupies it.

    def __init__(self):
        self.bytes_per_s, self.bytes, self.free_at, self.lock = None, 0, 0.0, threading.Lock()

    def piece_bytes(self):
        rate = self.bytes_per_s
        return min(PIECE_BYTES, max(1024, int(rate * self.PIECE_S))) if rate else PIECE_BYTES

    def enter(self, count):
        """When the last of these bytes has entered. Returns early enough for the next piece to follow at once."""
        with self.lock:
            rate = self.bytes_per_s
            self.bytes += count
            entered = self.free_at = max(self.free_at, time.monotonic()) + (count / rate if rate else 0)
        sleep_until(entered - self.PIECE_S)
        return entered


def sleep_until(moment):
    if (left := moment - time.monotonic()) > 0:
        time.sleep(left)


class Connection:
    """One that is carried: the end of whoever connected, and that of the server."""

    def __init__(self, near, far):
        self.near, self.far, self.passes = near, far, threading.Event()
        self.lock, self.ways = threading.Lock(), 2
        self.passes.set()

    def end_one_way(self, sink):
        """Whether it was the last: what one side said before it closed may still be under way to the other."""
        sink.shutdown(socket.SHUT_WR)
        with self.lock:
            self.ways -= 1
            return self.ways == 0

    def close(self):
        for end in (self.near, self.far):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
            end.close()


class Relay:
    """Carries whoever connects to `port` on to port `target`, both of loopback."""

    def __init__(self, target, heed=None):
        self.target, self.heed, self.delay, self.passes = target, heed, 0.0, threading.Event()
        self.carried, self.up, self.down = 0, Lane(), Lane()
        self.passes.set()
        self.connections, self.lock = set(), threading.Lock()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                near, _ = self.listener.accept()
                self.passes.wait()
                try:
                    far = socket.create_connection(("127.0.0.1", self.target), timeout=CONNECT_S)
                except OSError:  # The server is away.
                    near.close()
                    continue
                far.settimeout(None)
                self._carry(Connection(near, far))

    def _carry(self, connection):
        for end in (connection.near, connection.far):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with self.lock:
            self.connections.add(connection)
            self.carried += 1
        for source, sink, lane in ((connection.near, connection.far, self.up), (connection.far, connection.near, self.down)):
            in_flight = queue.Queue(MAX_PIECES_IN_FLIGHT)
            threading.Thread(target=self._read, args=(source, lane, in_flight, connection), daemon=True).start()
            threading.Thread(target=self._write, args=(sink, in_flight, connection), daemon=True).start()

    def _read(self, source, lane, in_flight, connection):
        """Queues each piece with the time of its arrival. The last is empty, or None after a reset or blip()."""
        while True:
            try:
                piece = source.recv(lane.piece_bytes())
            except OSError:
                piece = None
            self._wait(connection)
            in_flight.put((lane.enter(len(piece or b"")) + self.delay, piece))
            if not piece:
                return

    def _write(self, sink, in_flight, connection):
        while True:
            due, piece = in_flight.get()
            sleep_until(due)
            self._wait(connection)
            try:
                if piece:
                    if self.heed:
                        self.heed(connection, sink is connection.far, piece)
                    sink.sendall(piece)
                    continue
                if piece is None or connection.end_one_way(sink):
                    self._close(connection)
            except OSError:
                self._wait(connection)
                self._close(connection)
            while piece:  # The reader ends once it finds the connection closed.
                _, piece = in_flight.get()
            return

    def _close(self, connection):
        with self.lock:
            self.connections.discard(connection)
        connection.close()

    def _wait(self, connection):
        connection.passes.wait()
        self.passes.wait()

    def _there(self):
        with self.lock:
            return list(self.connections)

    def make_far(self, up_bytes_per_s=FAR_UP_BYTES_PER_S, down_bytes_per_s=None):
        self.delay, self.up.bytes_per_s, self.down.bytes_per_s = FAR_ROUND_TRIP_S / 2, up_bytes_per_s, down_bytes_per_s
        return self

    def half_die(self):
        for connection in self._there():
            connection.passes.clear()

    def revive(self):
        for connection in self._there():
            connection.passes.set()

    def cut(self):
        self.passes.clear()

    def mend(self):
        self.passes.set()

    def blip(self):
        for connection in self._there():
            self._close(connection)

    def stop(self):
        self.mend()
        with contextlib.suppress(OSError):
            self.listener.shutdown(socket.SHUT_RDWR)  # Else the thread that accepts keeps it open.
        self.listener.close()
        self.revive()
        self.blip()
