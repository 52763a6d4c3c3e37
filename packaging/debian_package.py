"""Makes the .deb from the stage and the files in deb/."""

import hashlib
import os
import shutil
from pathlib import Path

from stage import LICENCES, ROOT, output, required_glibc

SOURCES = ROOT / "packaging/deb"


def control_file(stage: Path, version: str, architecture: str, size_bytes: int) -> str:
    return f"""Package: muster
Version: {version}
Architecture: {architecture}
Maintainer: The muster project <root@localhost>
Installed-Size: {size_bytes // 1024}
Depends: libc6 (>= 2.{required_glibc(stage)}), ca-certificates, passwd, tzdata
Recommends: bubblewrap
Suggests: python3-openpyxl
Section: science
Priority: optional
Description: evaluates language models on a pool of lent machines
 The command line, the pool's server and website, and the worker with its native
 engine. The services muster and muster-worker are installed but not enabled.
"""


def copy_files(stage: Path, tree: Path) -> list[Path]:
    """Fills the package's tree, and returns its files. Their modes do not depend on the umask."""
    shutil.copytree(SOURCES / "files", tree)
    shutil.copytree(stage, tree / "usr", dirs_exist_ok=True, copy_function=os.link)
    (tree / "usr/share/doc/muster").mkdir(parents=True)
    (tree / "usr/share/doc/muster/copyright").write_text(
        "muster is under the Apache License 2.0; see /usr/share/common-licenses/Apache-2.0.\n"
        f"/usr/{LICENCES} has the licences of the included libraries and data.\n"
    )
    paths = sorted([tree, *tree.rglob("*")])
    for path in paths:
        path.chmod(0o755 if path.is_dir() or path.parent == tree / "usr/bin" else 0o644)
    return [path for path in paths if path.is_file()]


def make_deb(stage: Path, version: str, tree: Path, dist: Path, compression_level: int) -> None:
    """`tree` is a scratch folder on the stage's file system. It must not exist."""
    architecture = output("dpkg", "--print-architecture").strip()
    files = copy_files(stage, tree)
    names = [str(file.relative_to(tree)) for file in files]
    texts = {
        "control": control_file(stage, version, architecture, sum(file.stat().st_size for file in files)),
        "conffiles": "".join(f"/{name}\n" for name in names if name.startswith("etc/")),
        "md5sums": "".join(
            f"{hashlib.md5((tree / name).read_bytes(), usedforsecurity=False).hexdigest()}  {name}\n" for name in names
        ),
    }
    control = tree / "DEBIAN"
    shutil.copytree(SOURCES / "control", control)
    for path in [control, *control.iterdir()]:
        path.chmod(0o755)
    for name, text in texts.items():
        (control / name).write_text(text)
        (control / name).chmod(0o644)
    deb = dist / f"muster_{version}_{architecture}.deb"
    output("dpkg-deb", "--root-owner-group", "-Zzstd", f"-z{compression_level}", "--build", tree, deb)
