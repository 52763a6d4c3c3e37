#!/usr/bin/env python3
"""Runs `muster run` with the same arguments, in Docker if muster is not installed (docs/pools/manual.md)."""

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

# The server's address, such as "192.0.2.7" or "pool.example.org:30000". If it is empty, muster uses MUSTER_SERVER,
# then the pool of `muster login`, then this machine. --ip and --port override it.
SERVER = ""

IMAGE = "muster:0.10.0"
BUILD_DIRECTORY = Path(__file__).resolve().parent / "build" / "release" / "bin"
EXIT_CANNOT_EXECUTE = 126
EXIT_NOT_FOUND = 127

# The container gets these variables, and all that begin with one of PREFIXES.
VARIABLES = {"HUGGING_FACE_HUB_TOKEN", "TRANSFORMERS_OFFLINE", "TERM", "NO_COLOR", "TZ", "USER"}
VARIABLES |= {"https_proxy", "HTTPS_PROXY", "no_proxy", "NO_PROXY"}
PREFIXES = ("MUSTER_", "HF_", "OPENAI_")
# These name files or folders, which are mounted. So are the caches of Hugging Face's libraries.
READ_PATHS = ["MUSTER_DATA_DIR", "MUSTER_IRT_FILE", "HF_TOKEN_PATH"]
READ_PATHS += ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"]
# These name programs of the host, which do not run in the container. An empty value is passed on.
PROGRAMS = {"MUSTER_LM_EVAL", "MUSTER_PYTHON", "MUSTER_TRANSFORMERS_ENGINE", "MUSTER_VLLM_ENGINE"}
PROGRAMS |= {"MUSTER_LLAMA_LIBRARY"}
IMAGE_FOLDERS = {"", "bin", "dev", "etc", "lib", "lib64", "proc", "sbin", "sys", "usr"}
SCRATCH = "/run/muster-send"
MAX_TOKEN_BYTES = 4096


class MissingStep(Exception):
    """Docker or the image is not ready. The text says what to do."""


def container_path(path: Path) -> str:
    """A path stays the same, unless it is from Windows or would hide the image's own files."""
    path = Path(os.path.abspath(path))
    text = path.as_posix()
    if not path.drive and text.split("/")[1] not in IMAGE_FOLDERS:
        return text
    return "/host/" + (text.replace(":", "", 1) if path.drive else text).strip("/")


def mount_flag(path: Path, is_written: bool) -> str:
    fields = ["type=bind", f"source={path}", f"target={container_path(path)}", *([] if is_written else ["readonly"])]
    return "--mount=" + ",".join('"' + field.replace('"', '""') + '"' for field in fields)  # Docker reads it as CSV.


def shared_paths() -> tuple[dict[str, Path], dict[Path, bool]]:
    """Returns the variables that name paths, and the paths to mount with whether muster writes to them."""

    def named(variable: str, default: Path) -> Path:
        return Path(os.path.abspath(os.path.expanduser(os.environ.get(variable) or default)))

    home = Path.home()
    paths = {"HOME": home}
    for variable, default in (("CONFIG", ".config"), ("STATE", ".local/state"), ("CACHE", ".cache")):
        paths[f"XDG_{variable}_HOME"] = named(f"XDG_{variable}_HOME", home / default)
    written = [path / "muster" for variable, path in paths.items() if variable != "HOME"]
    paths["HF_HOME"] = named("HF_HOME", paths["XDG_CACHE_HOME"] / "huggingface")
    caches = [name for name in os.environ if name.startswith(("HF_", "HUGGINGFACE_")) and name.endswith("_CACHE")]
    paths |= {name: named(name, home) for name in (*READ_PATHS, *caches) if os.environ.get(name)}
    written += [paths[name] for name in ("HF_HOME", *caches) if name in paths]
    for folder in written:
        try:
            folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        except OSError:
            pass  # muster reports it if it needs the folder.
    mounts = {paths[name]: False for name in READ_PATHS if name in paths}
    mounts |= dict.fromkeys([*written, Path.cwd()], True)
    return paths, {path: is_written for path, is_written in mounts.items() if os.path.exists(path)}


def move_token_to_environment(arguments: list[str]) -> list[str]:
    """Replaces --token_file with MUSTER_TOKEN, because the file may be a pipe or outside the current folder."""
    for index, argument in enumerate(arguments):
        flag, equals, name = argument.partition("=")
        end = index + (1 if equals else 2)
        if flag != "--token_file" or end > len(arguments):
            continue
        try:
            with open(os.path.expanduser(name if equals else arguments[index + 1]), "rb") as file:
                token = file.read(MAX_TOKEN_BYTES).decode()
            if token.strip():
                os.environ["MUSTER_TOKEN"] = token
                return arguments[:index] + arguments[end:]
        except (OSError, ValueError):
            pass  # muster reports what is wrong with the file.
    return arguments


def warn_of_hidden_files(arguments: list[str], mounts: dict[Path, bool]) -> None:
    for argument in arguments:
        name = argument.rpartition("=")[2]
        path = Path(os.path.realpath(name)) if os.path.exists(name) else Path.cwd()
        if not any(path.is_relative_to(os.path.realpath(mount)) for mount in mounts):
            print(f"send.py: muster runs in Docker and sees only the current folder, not {name}", file=sys.stderr)


def describe_docker(docker: str) -> str:
    """Returns the daemon's system and security options. Raises MissingStep unless it runs and has the image."""
    info, image = (
        subprocess.run([docker, *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace")
        for words in (["info", "--format", "{{.OperatingSystem}} {{.SecurityOptions}}"], ["images", "-q", IMAGE])
    )
    if image.returncode != 0:
        reason = " ".join(image.stderr.split())
        raise MissingStep(f"Docker does not answer. Start it, and check that you may use it ({reason})")
    if not image.stdout.strip():
        raise MissingStep(
            f"Docker has no image {IMAGE}. Run 'docker-compose build' in {Path(__file__).resolve().parent}"
        )
    return info.stdout


def network_flags(daemon: str, login: Path, arguments: list[str]) -> list[str]:
    host, colon, port = os.environ.get("MUSTER_SERVER", "").partition(":")
    is_loopback = host in ("localhost", "127.0.0.1") or not (host or login.exists())
    if sys.platform != "linux" or "Docker Desktop" in daemon:
        # Docker runs in a virtual machine, from which the host has another name.
        if is_loopback:
            os.environ["MUSTER_SERVER"] = "host.docker.internal" + colon + port
        return []
    names_server = any(argument.partition("=")[0] in ("--ip", "--local") for argument in arguments)
    if "rootless" in daemon and is_loopback and not names_server:
        advice = "Set SERVER on line 13 to this machine's network address."
        print(f"send.py: rootless Docker may not reach a server on localhost. {advice}", file=sys.stderr)
    return ["--network=host"]


def appears_as_root(docker: str, own_folder: Path) -> bool:
    """Whether a container sees the caller's files as root's, as in some versions of Docker Desktop for Linux."""
    flags = ["--rm", "--pull=never", "--network=none", "--entrypoint=stat", mount_flag(own_folder, False)]
    command = [docker, "run", *flags, IMAGE, "--format=%u", container_path(own_folder)]
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True).stdout.strip() == b"0"


def user_flags(docker: str, daemon: str, own_folder: Path) -> list[str]:
    is_linux_desktop = sys.platform == "linux" and "Docker Desktop" in daemon
    if "rootless" in daemon or (is_linux_desktop and appears_as_root(docker, own_folder)):
        return ["--user=0:0"]  # The container's root is the caller.
    if not hasattr(os, "getuid"):
        return []
    return [f"--user={os.getuid()}:{os.getgid()}", *(f"--group-add={group}" for group in os.getgroups())]


def docker_command(arguments: list[str]) -> list[str]:
    docker = shutil.which("docker")
    if docker is None:
        raise MissingStep("Docker is not on PATH either. Install it, and run 'docker-compose build'")
    daemon = describe_docker(docker)
    arguments = move_token_to_environment(arguments)
    paths, mounts = shared_paths()
    warn_of_hidden_files(arguments, mounts)
    # With a read-only root, writing outside the mounts is an error instead of a file that vanishes.
    flags = ["--rm", "--pull=never", "--init", "--no-healthcheck", "--read-only", f"--tmpfs={SCRATCH}:mode=1777"]
    settings = paths["XDG_CONFIG_HOME"] / "muster"
    flags += [*user_flags(docker, daemon, settings), *network_flags(daemon, settings / "login.json", arguments)]
    flags += [mount_flag(path, is_written) for path, is_written in mounts.items()]
    flags += [f"--workdir={container_path(Path.cwd())}"]
    if sys.stdout.isatty() and sys.stderr.isatty():
        flags.append("--tty")
    values = {name: container_path(path) for name, path in paths.items()} | {"TMPDIR": SCRATCH}
    flags += [f"--env={name}={value}" for name, value in values.items()]
    # Docker takes these values from its environment, so that no token appears in a process's arguments.
    for name, value in os.environ.items():
        is_wanted = name in VARIABLES or name.startswith(PREFIXES)
        if is_wanted and name not in values and not (value and name in PROGRAMS):
            flags.append(f"--env={name}")
    return [docker, "run", *flags, IMAGE, "run", *arguments]


def execute(command: list[str]) -> int:
    """The command receives Ctrl-C, and its exit code is the script's."""
    if os.name == "posix":
        os.execv(command[0], command)
    # Windows cannot replace a process. Its console sends Ctrl-C to the child too.
    signal.signal(signal.SIGINT, lambda *_: None)
    return subprocess.call(command)


def main(arguments: list[str]) -> int:
    if SERVER:
        os.environ["MUSTER_SERVER"] = SERVER
    muster = shutil.which("muster", path=str(BUILD_DIRECTORY)) or shutil.which("muster")
    try:
        return execute([muster, "run", *arguments] if muster else docker_command(arguments))
    except MissingStep as step:
        print(
            f"send.py: muster is neither in {BUILD_DIRECTORY} nor on PATH, and {step}. "
            "To do without Docker, run ./dev build.",
            file=sys.stderr,
        )
        return EXIT_NOT_FOUND
    except OSError as error:
        advice = " Rebuild it with ./dev build." if muster else ""
        print(f"send.py: cannot start {muster or 'docker'}: {error.strerror}.{advice}", file=sys.stderr)
        return EXIT_CANNOT_EXECUTE
    except KeyboardInterrupt:
        return 128 + signal.SIGINT


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
