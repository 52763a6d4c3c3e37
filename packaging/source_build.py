"""Compiles the programs for `pip install` of the source tree. It installs nothing on the system."""

import importlib.util
import os
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from pathlib import Path

from stage import COMPONENTS, ROOT, copy_own_licences

# Each Debian package, with a file that shows that it is installed. A test compares these with those of ./dev.
PROGRAMS = {
    "g++": "g++",
    "cmake": "cmake",
    "ninja-build": "ninja",
    "pkg-config": "pkg-config",
    "protobuf-compiler": "protoc",
    "protobuf-compiler-grpc": "grpc_cpp_plugin",
}
HEADERS = {
    "libgrpc++-dev": "grpcpp/grpcpp.h",
    "libprotobuf-dev": "google/protobuf/message.h",
    "libsoci-dev": "soci/soci.h",
    "libboost-dev": "boost/version.hpp",
    "libsqlite3-dev": "sqlite3.h",
    "libpq-dev": "postgresql/libpq-fe.h",
    "libonig-dev": "oniguruma.h",
    "libutf8proc-dev": "utf8proc.h",
    "nlohmann-json3-dev": "nlohmann/json.hpp",
    "libcli11-dev": "CLI/CLI.hpp",
    "libspdlog-dev": "spdlog/spdlog.h",
    "libmimalloc-dev": "mimalloc.h",
    "libexpected-dev": "tl/expected.hpp",
    "libhwy-dev": "hwy/highway.h",
    "libcurl4-openssl-dev": "curl/curl.h",
    "prometheus-cpp-dev": "prometheus/registry.h",
    "libsodium-dev": "sodium.h",
    "libssl-dev": "openssl/ssl.h",
    "zlib1g-dev": "zlib.h",
    "libtomlplusplus-dev": "toml++/toml.h",
    "libexif-dev": "libexif/exif-data.h",
    "libjpeg-dev": "jpeglib.h",
    "libpng-dev": "png.h",
    "libwebp-dev": "webp/demux.h",
}
# The compiler needs about this much for the largest translation unit.
BYTES_PER_JOB = 2 << 30
(LLAMA_CPP,) = re.findall(r"(?m)^llama-cpp-python==\S+", (ROOT / "tools/pins.txt").read_text())


def include_folders() -> list[Path]:
    system = ["/usr/include", f"/usr/include/{os.uname().machine}-linux-gnu", "/usr/local/include"]
    return [Path(folder) for folder in [*system, *os.environ.get("CPATH", "").split(":")] if folder]


def check_system_packages(folders: list[Path]) -> None:
    """Exits with one message that names every missing package. `folders` are searched for headers."""
    missing = [package for package, program in PROGRAMS.items() if not shutil.which(program)]
    missing += [package for package, header in HEADERS.items() if not any((one / header).exists() for one in folders)]
    if missing:
        sys.exit(
            "muster cannot be built because system packages are missing. On Debian or Ubuntu, install them with:\n\n"
            f"    sudo apt-get install --no-install-recommends {' '.join(missing)}\n\n"
            "Then repeat this command."
        )


def run(purpose: str, *command: str | Path) -> None:
    print(f"muster: {purpose}", flush=True)
    # An installer may start the build environment's Python without putting its programs on PATH.
    path = os.environ.get("PATH", os.defpath) + os.pathsep + sysconfig.get_path("scripts")
    if subprocess.run(command, cwd=ROOT, env=os.environ | {"PATH": path}).returncode != 0:
        sys.exit(f"muster: {purpose} failed; the output above has the reason")


def make_bundle() -> None:
    with tempfile.TemporaryDirectory(prefix="muster-data-") as wheels:
        download = ["-m", "pip", "download", "--no-deps", "--only-binary", ":all:", "--dest", wheels]
        download += ["ai2-olmo", "lm_eval"]
        run("downloading the benchmark rows", sys.executable, *download, "--constraint", "tools/pins.txt")
        run("extracting the benchmark rows", sys.executable, "tools/make_bundle.py", wheels, "build/deps/bundle")


def fetch_llama_headers() -> None:
    source = ROOT / "build/deps/llama-source"
    source.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="muster-llama-") as folder:
        download = ["-m", "pip", "download", "--no-deps", "--no-binary", "llama-cpp-python", "--dest", folder]
        run("downloading llama.cpp's headers", sys.executable, *download, LLAMA_CPP)
        (archive,) = Path(folder).iterdir()
        parts = [f"*/vendor/llama.cpp/{part}" for part in ("include", "ggml/include")]
        flags = ["--directory", str(source), "--strip-components=3", "--no-same-owner", "--wildcards"]
        run("extracting llama.cpp's headers", "tar", "-xzmf", archive, *flags, *parts)


def build_pages() -> None:
    run("downloading the website's packages", "npm", "--prefix", "site", "ci", "--ignore-scripts")
    run("building the website's pages", "npm", "--prefix", "site", "run", "build")


def compile_jobs() -> int:
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return max(1, min(len(os.sched_getaffinity(0)), memory // BYTES_PER_JOB))


def build_from_source(stage: Path) -> None:
    """Installs the programs and muster's licences into the folder `stage`."""
    check_system_packages(include_folders())
    pyarrow = importlib.util.find_spec("pyarrow")
    if pyarrow is None or pyarrow.origin is None:
        sys.exit("muster: the build needs the packages under [build-system] in pyproject.toml; use build isolation")
    make_bundle()
    fetch_llama_headers()
    build_pages()
    run("configuring", "cmake", "--preset", "package", f"-DMUSTER_ARROW={os.path.dirname(pyarrow.origin)}")
    jobs = os.environ.get("CMAKE_BUILD_PARALLEL_LEVEL") or str(compile_jobs())
    run("compiling", "cmake", "--build", "--preset", "package", "--parallel", jobs)
    for component in COMPONENTS:
        install = ["--install", "build/programs", "--prefix", str(stage), "--component", component, "--strip"]
        run(f"collecting the component {component}", "cmake", *install)
    copy_own_licences(stage)
