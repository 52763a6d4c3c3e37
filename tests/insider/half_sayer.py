"""Messages that begin and do not end, in bare HTTP/2: no library says anything by halves."""
import contextlib
import select
import socket
import time

DATA, HEADERS, RESET, SETTINGS, PING, ROOM = 0, 1, 3, 4, 6, 8
ACK, END_HEADERS = 1, 4
INITIAL_ROOM = 4  # A setting: of each stream.
PIECE = bytes(16 << 10)
ANNOUNCED = 1 << 30
# A gigabit line's. The server bounds what comes between two looks by their distance in time: on loopback that is as much as the machine can copy.
BYTES_A_SECOND = 125e6


def frame(kind, stream=0, payload=b"", flags=0):
    return len(payload).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + payload


def header(name, value):
    return bytes([0, len(name)]) + name + bytes([len(value)]) + value


class HalfSayer:
    """One connection without TLS; on each of its streams a call of `path` begins with a message of a GiB."""

    def __init__(self, port, path, streams=8):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.heard, self.initial_room, self.room = b"", None, {0: 65_535}  # What may be said, by stream; 0: in all.
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS))
        while self.initial_room is None:
            self.hear()
        headers = b"".join(header(*pair) for pair in (
            (b":method", b"POST"), (b":scheme", b"http"), (b":path", path.encode()), (b":authority", b"muster"),
            (b"te", b"trailers"), (b"content-type", b"application/grpc")))
        for stream in range(1, 2 * streams, 2):
            self.room[stream] = self.initial_room
            self.socket.sendall(frame(HEADERS, stream, headers, END_HEADERS))
            self.say(stream, b"\0" + ANNOUNCED.to_bytes(4, "big"))

    def say(self, stream, piece):
        rest = frame(DATA, stream, piece)
        while rest:
            self.wait_for_room()
            rest = rest[self.socket.send(rest):]
        self.room[stream] -= len(piece)
        self.room[0] -= len(piece)

    def wait_for_room(self):
        """Or for the end: who closes while his window is shut may never open it, so a write alone would hang."""
        ready = select.poll()
        ready.register(self.socket, select.POLLOUT | select.POLLRDHUP)
        events = ready.poll(60_000)
        if not events:
            raise TimeoutError("the server neither reads nor closes")
        if events[0][1] & select.POLLRDHUP:
            raise ConnectionResetError("closed")

    def hear(self):
        """What has come, at least something."""
        piece = self.socket.recv(1 << 16)
        if not piece:
            raise ConnectionResetError("closed")
        self.heard += piece
        while len(self.heard) >= 9 and len(self.heard) >= (end := 9 + int.from_bytes(self.heard[:3], "big")):
            kind, flags, stream = self.heard[3], self.heard[4], int.from_bytes(self.heard[5:9], "big")
            payload, self.heard = self.heard[9:end], self.heard[end:]
            self.take(kind, flags, stream, payload)

    def take(self, kind, flags, stream, payload):
        if kind == ROOM and stream in self.room:
            self.room[stream] += int.from_bytes(payload, "big")
        elif kind == RESET:
            self.room.pop(stream, None)
        elif kind == PING and not flags & ACK:
            self.socket.sendall(frame(PING, payload=payload, flags=ACK))
        elif kind == SETTINGS and not flags & ACK:
            pairs = {int.from_bytes(payload[at:at + 2], "big"): int.from_bytes(payload[at + 2:at + 6], "big")
                     for at in range(0, len(payload), 6)}
            self.initial_room = pairs.get(INITIAL_ROOM, self.initial_room or 65_535)
            self.socket.sendall(frame(SETTINGS, flags=ACK))

    def go_on(self, most_bytes):
        """Until the server closes the connection, or so much was said: whether it did."""
        said = 0
        with contextlib.suppress(ConnectionError), self.socket:
            while said < most_bytes:
                before = said
                for stream in [stream for stream in self.room if stream]:
                    piece = PIECE[:min(self.room[stream], self.room[0])]
                    if piece:
                        self.say(stream, piece)
                        said += len(piece)
                time.sleep((said - before) / BYTES_A_SECOND)
                if said == before:
                    self.hear()
            return False
        return True
