"""Makes the wheel, the .deb and the tarball from a finished build. ./dev package runs it, with hatchling installed."""

import argparse
import os
import platform
import shutil
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "tools"))
from debian_package import make_deb
from help_files import write_help_files
from stage import ROOT, make_stage, output

PATTERNS = ("muster-*.whl", "muster_*.deb", "muster-linux-*.tar.gz")


def say(text: str) -> None:
    print(f"package: {text}", file=sys.stderr, flush=True)


def make_wheel(stage: Path, dist: Path) -> None:
    command = [sys.executable, "-m", "hatchling", "build", "--target", "wheel", "--directory", str(dist)]
    environment = os.environ | {"MUSTER_STAGE": str(stage)}
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{done.stderr}package: cannot make the wheel")


def make_tarball(stage: Path, dist: Path, compression_level: int) -> None:
    tarball = dist / f"muster-linux-{platform.machine()}.tar.gz"
    flags = ["--owner=0", "--group=0", "--mode=u+w,go-w,a+rX", f"--use-compress-program=gzip -{compression_level}"]
    output("tar", "--create", "--file", tarball, *flags, "--directory", stage.parent, stage.name)


def conda_environment_of(build: Path) -> Path | None:
    """Returns None for a build with the system's libraries."""
    return ROOT / "build/conda" if "cmake/portable.cmake" in (build / "CMakeCache.txt").read_text() else None


def make_packages(build: Path, scratch: Path, is_fast: bool, is_wheel_only: bool) -> None:
    stage = scratch / "muster"
    say("collecting the programs, their libraries and the licences")
    make_stage(build, stage, conda_environment_of(build))
    if is_wheel_only:
        make_wheel(stage, scratch)
        return
    version = output(stage / "bin/muster", "--version").split()[-1]
    write_help_files(stage, version)
    # The .deb comes first, because it sets the modes of the stage's files. Only its compressor uses several cores.
    if shutil.which("dpkg-deb"):
        say("making the .deb")
        make_deb(stage, version, scratch / "deb", scratch, 1 if is_fast else 12)
    say("making the wheel and the tarball")
    with ThreadPoolExecutor() as threads:
        tarball = threads.submit(make_tarball, stage, scratch, 1 if is_fast else 6)
        make_wheel(stage, scratch)
        tarball.result()


def replace_packages(scratch: Path, dist: Path) -> None:
    """Removes the packages of other versions too, so that dist/*.whl names one file."""
    for pattern in PATTERNS:
        for old in list(dist.glob(pattern)):
            old.unlink()
        for new in list(scratch.glob(pattern)):
            shutil.move(new, dist)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the build directory")
    parser.add_argument("dist", type=Path, help="the directory for the packages")
    parser.add_argument("--fast", action="store_true", help="compress the .deb and the tarball less")
    parser.add_argument("--wheel_only", action="store_true", help="make neither the .deb nor the tarball")
    args = parser.parse_args()
    try:
        args.dist.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix=".making-", dir=args.dist.resolve()) as scratch:
            make_packages(args.build, Path(scratch), args.fast, args.wheel_only)
            replace_packages(Path(scratch), args.dist)
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"package: cannot make the packages: {error}")


if __name__ == "__main__":
    main()
