"""A local HTTP server that behaves like the Hugging Face Hub: it has one small model, and fails as a test says."""
import functools
import hashlib
import http.server
import json
import os
import re
import threading
import urllib.parse
from pathlib import Path

from .programs import NEOX

COMMIT = "0123456789abcdef0123456789abcdef01234567"
LARGE = "model.safetensors"
REPOSITORY = r"(?P<name>[^/]+(?:/[^/]+)?)"
API = re.compile(rf"/api/models/{REPOSITORY}/(?P<kind>revision|tree)/(?P<revision>[^/]+)(?:/(?P<path>.*))?")
RESOLVE = re.compile(rf"/{REPOSITORY}/(?P<kind>resolve|cdn)/(?P<revision>[0-9a-f]{{40}})/(?P<path>.*)")
DATA_API = re.compile(r"/api/datasets/(?P<name>[^/]+/[^/]+)/(?P<kind>revision|tree)/(?P<revision>[^/]+)")
DATA_RESOLVE = re.compile(r"/datasets/(?P<name>[^/]+/[^/]+)/(?P<kind>resolve|cdn)/(?P<revision>[0-9a-f]{40})/(?P<path>.*)")


def is_large(path):
    return path.endswith((".safetensors", ".bin", ".gguf", ".parquet"))


@functools.cache
def model_file(name):
    with open(os.path.join(NEOX, name), "rb") as file:
        return file.read()


@functools.lru_cache(maxsize=4)
def sha256_of(content):
    """Each listing has the digest of the same large file."""
    return hashlib.sha256(content).hexdigest()


def files_in(folder):
    """A model's directory as the files of a repository."""
    return {path.name: path.read_bytes() for path in Path(folder).iterdir() if path.is_file()}


class FakeHub:
    """Serves lab/tiny, which is also called tiny, with redirects for its large files.

    files         of lab/tiny, by path
    others        the files of further repositories, by name
    revisions     the branches and tags besides main; all are at COMMIT
    commits       further branches of lab/tiny with their own commits, by name; all have the same files
    token         the only valid token; lab/tiny then requires it
    access        how lab/tiny requires it: "private", "gated", "awaiting review" (gated even with it), or None for not at all
    rate_limits   the waits, in seconds, that the next requests are refused with
    errors        the status and the headers that the next requests for models get
    file_error    the same for every download of LARGE
    page_size     entries per page of a listing
    trouble       "cut", "wrong bytes" or "dribble" for LARGE, or "down" for everything
    downloads     the paths that were requested to their end
    offsets       where each download of LARGE was asked to begin
    data_sets     the files of data sets, by name and path; every commit has them, and main is at `main`
    data_trouble  "down" for all data sets; "no files", "forbidden", "cut once" or "wrong bytes" for their downloads
    data_requests the kind (revision, tree, resolve or cdn) and the revision of each request for a data set
    """

    def __init__(self, tls=None, host="127.0.0.1"):
        self.trouble, self.token, self.access, self.downloads, self.offsets = None, None, "private", [], []
        self.dribbling, self.over = threading.Semaphore(0), threading.Event()
        self.main, self.files, self.others, self.commits = COMMIT, {}, {}, {}
        self.data_sets, self.data_trouble, self.data_requests = {}, None, []
        self.revisions, self.rate_limits, self.page_size = {"step1000", "refs/pr/3"}, [], 1000
        self.errors, self.file_error = [], None
        for name in ("config.json", "tokenizer.json", "tokenizer_config.json", LARGE):
            self.files[name] = model_file(name)
        hub = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                hub.answer(self)

            def do_HEAD(self):
                hub.describe_file(self)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer((host, 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://{host}:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=[0.05], daemon=True).start()  # stop() waits for a poll.

    def stop(self):
        self.over.set()
        self.server.shutdown()
        self.server.server_close()

    def answer(self, request):
        url = urllib.parse.urlsplit(request.path)
        if asked := DATA_API.fullmatch(url.path) or DATA_RESOLVE.fullmatch(url.path):
            return self.answer_for_data_set(request, asked, url)
        asked = API.fullmatch(url.path) or RESOLVE.fullmatch(url.path)
        if self.trouble == "down" or not asked:
            return self.reply(request, 503 if asked else 404)
        name, kind = asked["name"], asked["kind"]
        is_download = asked["path"] == LARGE and "Range" not in request.headers
        if self.errors or (self.file_error and is_download):
            self.downloads += [LARGE] * is_download
            status, headers = self.errors.pop(0) if self.errors else self.file_error
            return self.reply(request, status, headers=headers)
        revision, path = urllib.parse.unquote(asked["revision"]), urllib.parse.unquote(asked["path"] or "")
        if self.rate_limits:
            return self.reply(request, 429, b"slow down", {"RateLimit": f'"api";r=0;t={self.rate_limits.pop(0)}'})
        if name == "tiny":
            return self.reply(request, 307, headers={"Location": request.path.replace("/tiny/", "/lab/tiny/", 1)})
        if name == "lab/slow" or (self.trouble == "dribble" and kind == "cdn"):
            return self.dribble(request)
        files = self.files if name == "lab/tiny" else self.others.get(name)
        token = request.headers.get("Authorization")
        is_locked = name == "lab/tiny" and self.token and self.access and (not token or self.access == "awaiting review")
        if token and token != f"Bearer {self.token}":
            return self.reply(request, 401, headers={"X-Error-Message": "User Access Token is expired"})
        if files is None or (is_locked and self.access == "private"):
            return self.refuse(request, 404 if token else 401, "RepoNotFound")
        if revision not in {"main", COMMIT, *self.commits, *self.commits.values()} | (self.revisions if name == "lab/tiny" else set()):
            return self.refuse(request, 404, "RevisionNotFound")
        if kind == "revision":
            return self.describe(request, revision)
        if kind == "tree":
            folders = sorted({os.path.dirname(one) for one in files}) if "recursive=true" in url.query.lower() else [path]
            return self.list(request, [entry for one in folders for entry in self.tree(files, one, is_locked)], url)
        if is_locked:
            return self.refuse(request, 403 if token else 401, "GatedRepo")
        if path not in files:
            return self.refuse(request, 404, "EntryNotFound")
        if kind == "resolve" and is_large(path):
            return self.reply(request, 302, headers={"Location": self.url + url.path.replace("/resolve/", "/cdn/")})
        return self.send_file(request, path, files[path], self.trouble if path == LARGE else None)

    def describe_file(self, request):
        """huggingface_hub asks for this before it downloads a file. Only `others` are known."""
        if self.trouble == "down":
            return self.reply(request, 503)
        path = request.path.replace("/resolve/main/", f"/resolve/{COMMIT}/")
        asked = RESOLVE.fullmatch(path)
        content = self.others.get(asked["name"], {}).get(asked["path"], b"") if asked else b""
        headers = {"ETag": hashlib.sha1(content).hexdigest()} if content else {"X-Error-Code": "EntryNotFound"}
        headers |= {"X-Repo-Commit": COMMIT, "Location": self.url + path}
        return self.reply(request, 200 if content else 404, content, headers, sent=0)

    def answer_for_data_set(self, request, asked, url):
        kind, files = asked["kind"], self.data_sets.get(asked["name"])
        self.data_requests.append((kind, asked["revision"]))
        if "down" in (self.trouble, self.data_trouble) or (self.data_trouble == "no files" and kind == "resolve"):
            return self.reply(request, 503)
        if files is None:
            return self.refuse(request, 401, "RepoNotFound")
        if kind == "revision":
            return self.describe(request, asked["revision"])
        if kind == "tree":
            folders = {os.path.dirname(path) for path in files} if "recursive=true" in url.query else {""}
            entries = [entry for folder in sorted(folders) for entry in self.tree(files, folder, False)]
            return self.list(request, entries, url)
        if kind == "resolve":
            return self.reply(request, 302, headers={"Location": self.url + url.path.replace("/resolve/", "/cdn/")})
        path = urllib.parse.unquote(asked["path"])
        trouble = self.data_trouble
        if trouble == "forbidden":
            return self.reply(request, 403)
        if trouble == "cut once":
            trouble, self.data_trouble = "cut", None
        return self.send_file(request, path, files[path], trouble)

    def describe(self, request, revision):
        commit = revision if revision in self.commits.values() else self.commits.get(revision, COMMIT)
        answer = {"sha": self.main if revision == "main" else commit, "safetensors": {"total": 13_000_000}}
        self.reply(request, 200, json.dumps(answer).encode())

    @staticmethod
    def tree(files, folder, is_masked):
        entries = [] if folder else [{"type": "directory", "path": "onnx", "size": 0, "oid": "1" * 40},
                                     {"type": "file", "path": "training_args.bin", "size": 1, "oid": "0" * 40}]
        for path, content in files.items():
            if os.path.dirname(path) != folder:
                continue
            entry = {"type": "file", "path": path, "size": len(content), "oid": "2" * 40}
            if is_large(path):
                digest = "*" * 64 if is_masked else sha256_of(bytes(content))
                entry["lfs"] = {"oid": digest, "size": len(content), "pointerSize": 130}
            else:
                entry["oid"] = hashlib.sha1(b"blob %d\0" % len(content) + content).hexdigest()
            entries.append(entry)
        return entries

    def list(self, request, entries, url):
        if not entries:
            return self.refuse(request, 404, "EntryNotFound")
        query = dict(urllib.parse.parse_qsl(url.query))
        first = int(query.get("cursor", "0"))
        end = first + self.page_size
        following = urllib.parse.urlencode({**query, "cursor": end})
        link = {"Link": f'<{self.url}{url.path}?{following}>; rel="next"'} if end < len(entries) else {}
        return self.reply(request, 200, json.dumps(entries[first:end]).encode(), link)

    def send_file(self, request, path, content, trouble):
        first, last = re.fullmatch(r"bytes=(\d+)-(\d*)", request.headers.get("Range", "bytes=0-")).groups()
        first, end = int(first), int(last) + 1 if last else len(content)
        if not last:
            self.downloads.append(path)
            self.offsets += [first] if path == LARGE else []
        if trouble == "wrong bytes":
            content = content[:-1] + bytes([content[-1] ^ 1])
        if "Range" not in request.headers:
            status, body, headers = 200, content, {}
        else:
            status, body = 206, content[first:end]
            headers = {"Content-Range": f"bytes {first}-{end - 1}/{len(content)}"}
        self.reply(request, status, body, headers, sent=len(body) // 2 if trouble == "cut" and not last else None)

    def dribble(self, request):
        """Gives an answer byte by byte, without end."""
        request.send_response(200)
        request.send_header("Content-Length", "1000000")
        request.end_headers()
        self.dribbling.release()
        try:
            while not self.over.wait(0.2):
                request.wfile.write(b" ")
        except ConnectionError:
            pass
        request.close_connection = True

    def refuse(self, request, status, code):
        self.reply(request, status, b'{"error": "refused"}', {"X-Error-Code": code})

    @staticmethod
    def reply(request, status, body=b"", headers=None, sent=None):
        request.send_response(status)
        for name, value in {"Content-Length": str(len(body)), **(headers or {})}.items():
            request.send_header(name, value)
        try:
            request.end_headers()
            request.wfile.write(body[:sent])
        except OSError:
            pass
        request.close_connection = True
