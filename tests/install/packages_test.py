"""The wheel, the .deb and the tarball, each installed outside the checkout. Nothing is downloaded or compiled.

The packages are those in MUSTER_DIST, or else they are made from the build that MUSTER_BIN belongs to.
"""

import gzip
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request
import zipfile
from pathlib import Path
from unittest import mock

from tests.install.installed import DEPS, JOB, ROOT, InstalledTest, only
from tests.support.processes import Pool, Process, free_port
from tests.support.programs import BIN, NEOX
from tests.support.system_programs import require_program
from tests.support.waiting import eventually

sys.path.insert(0, str(ROOT / "packaging"))
import source_build

DIST = os.environ.get("MUSTER_DIST")
GLIBC = re.compile(r"(lib(c|m|mvec|dl|pthread|rt|resolv|util)|/.*/ld-linux[\w-]*)\.so\.\d")


def package(pattern):
    global DIST
    if not DIST:
        folder = tempfile.TemporaryDirectory(prefix="muster-dist-")
        unittest.addModuleCleanup(folder.cleanup)
        tool = [DEPS / "tools/bin/python", ROOT / "packaging/make_packages.py"]
        subprocess.run([*tool, Path(BIN).parent, folder.name, "--fast"], check=True)
        DIST = folder.name
    return only(DIST, pattern)


def write_script(path, text=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def add_llama_cpp(environment):
    """Lays out the checkout's libraries as pip installs llama-cpp-python, and returns its metadata folder."""
    packages = environment / "lib/python3.11/site-packages"
    shutil.copytree(DEPS / "llama", packages / "llama_cpp/lib")  # As in a wheel, links become copies.
    metadata = packages / f"llama_cpp_python-{source_build.LLAMA_CPP.split('==')[1]}.dist-info"
    metadata.mkdir()
    return metadata


class Wheel(InstalledTest):
    def test_is_small_and_names_what_it_needs(self):
        wheel = package("*.whl")
        self.assertLess(wheel.stat().st_size, 60_000_000)
        self.assertRegex(wheel.name, r"-py3-none-manylinux_2_\d\d_")
        with zipfile.ZipFile(wheel) as archive:
            names = "\n".join(archive.namelist())
            metadata = archive.read(re.search(r".*/METADATA", names)[0]).decode()
        self.assertIn("share/licenses/muster/arrow/LICENSE", names)
        for task_file in (ROOT / "python/muster/chat/task_files").glob("*"):
            if task_file.is_file():
                self.assertIn(f"muster/chat/task_files/{task_file.name}", names.splitlines())
        for licence in ("ssl", "libstdc", "cli11", "soci"):
            self.assertRegex(names, f"share/licenses/muster/.*{licence}.*copyright")
        self.assertEqual(re.findall(r"^Requires-Dist: (\w+)[^;\n]*$", metadata, re.MULTILINE), [])
        self.assertRegex(metadata, r"Requires-Dist: torch; extra == .transformers.")
        self.assertRegex(metadata, r"Requires-Dist: llama-cpp-python==[\d.]+; extra == .gguf.")

    def test_runs_a_job_and_finds_its_parts_without_path(self):
        bin_dir = self.pip_install("--no-deps", "--no-index", package("*.whl"))
        self.assert_runs_job(bin_dir)
        for program in ("muster", "muster-engine", "muster-engine-llama"):
            loaded = re.findall(r"(\S+) => (/.+) \(", self.call("ldd", bin_dir / program).stdout)
            foreign = [name for name, path in loaded if not path.startswith(str(self.folder))]
            self.assertEqual([name for name in foreign if not GLIBC.fullmatch(name)], [])

        self.assert_reads_parquet(bin_dir)
        script = "from muster.api.program import find_program; print(find_program())"
        self.assertEqual(self.call(bin_dir / "python", "-c", script).stdout, f"{bin_dir}/muster\n")

        (self.folder / "in").write_text('{"context": "a", "continuation": " b"}\n')
        score = [bin_dir / "muster-engine", "score", "--model", NEOX, "--requests", "in", "--output", "out"]
        self.assertIn("install it with", self.call(*score, "--engine", "transformers", code=78).stderr)
        write_script(bin_dir / "muster-engine-transformers", "exit 42")
        self.call(*score, "--engine", "transformers", code=42)

        self.assertIn("extra [gguf]", self.call(*score, "--engine", "llama", code=78).stderr)
        metadata = add_llama_cpp(bin_dir.parent)
        self.assert_runs_gguf(bin_dir)
        metadata.rename(metadata.with_name("llama_cpp_python-0.3.1.dist-info"))
        refusal = self.call(*score, "--engine", "llama", code=78).stderr
        self.assertRegex(refusal, f"llama-cpp-python 0.3.1 .* pip install {source_build.LLAMA_CPP}")

    def test_dev_install_links_it_and_replaces_the_same_version(self):
        script = 'cd "$0"; DRY=; source tools/dev/lib/steps.sh; source tools/dev/install.sh; install_wheel "$1" ""'
        install = ["bash", "-euc", script, ROOT, package("*.whl")]
        prefix = self.folder / "a prefix"
        env = os.environ | {"MUSTER_PREFIX": str(prefix)}
        self.assertIn("export PATH=", self.call(*install, env=env).stdout)
        write_script(prefix / "share/muster/env/bin/muster-engine", "exit 42")
        self.assertNotIn("PATH", self.call(*install, env=env | {"PATH": f"{prefix}/bin:{env['PATH']}"}).stdout)
        self.assert_is_table_of_job(self.call(prefix / "bin/muster", "run", "--local", *JOB).stdout, Path(BIN))

    def test_its_pool_offers_the_programs_to_lenders(self):
        bin_dir = self.pip_install("--no-deps", "--no-index", package("*.whl"))
        add_llama_cpp(bin_dir.parent / "lib/muster/llama")
        port, website = str(free_port()), f"127.0.0.1:{free_port()}"
        server = ["--ip", "127.0.0.1", "--port", port]
        command = [bin_dir / "muster", "up", *server, "--listen", website, "--status_port", "0", "--no_worker"]
        up = self.start(*command, XDG_STATE_HOME=self.folder / "pool")
        up.wait_for("to get a join line")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def download(path):
            try:
                return opener.open(f"http://{website}/{path}").read()
            except OSError:
                return None

        archive = f"downloads/muster-linux-{os.uname().machine}.tar.gz"
        eventually(lambda: download(archive + ".sha256"), "the website offers no archive")
        (self.folder / "join.sh").write_bytes(download("join.sh"))
        token = (self.folder / "pool/muster/server/operator.token").read_text().strip()
        lender = {"MUSTER_TOKEN": token, "MUSTER_PREFIX": self.folder / "lent", "XDG_STATE_HOME": self.folder / "state"}
        lender["PATH"] = f"{self.environment['PATH']}:{Path(require_program('curl', 'wget')).parent}"
        join = ["sh", self.folder / "join.sh", "--from", f"http://{website}", *server, "--status_port", "0"]
        self.start(*join, **lender, no_proxy="*").wait_for("connected to")
        release = only(self.folder, "lent/share/muster/releases/*")
        self.assertIn("is not installed", self.call(release / "bin/muster", "requests", "tinyMMLU", code=78).stderr)
        self.call("cp", bin_dir.parent / "share/muster/benchmark-rows.jsonl", release / "bin")
        self.assert_runs_job(release / "bin")
        self.assertIn("EleutherAI", (release / "share/licenses/muster/lm-eval.LICENSE").read_text())
        self.assertTrue((release / "share/licenses/muster/LIBRARIES").is_file())
        self.assertIn("extra [gguf]", self.call(release / "bin/muster-engine-llama", "cards").stdout)

    def start(self, *command, **variables):
        process = Process([str(word) for word in command], env={name: str(value) for name, value in variables.items()})
        self.addCleanup(process.stop)
        return process


class Tarball(InstalledTest):
    def test_runs_a_job_and_has_a_manual_and_completion(self):
        self.call("tar", "-xf", package("*.tar.gz"))
        self.assert_runs_job(self.folder / "muster/bin")
        self.assert_reads_parquet(self.folder / "muster/bin")
        add_llama_cpp(self.folder / "muster/lib/muster/llama")
        self.assertIn("CPU", json.loads(self.call("muster/bin/muster-engine-llama", "cards").stdout)["backends"])
        manual = gzip.decompress((self.folder / "muster/share/man/man1/muster.1.gz").read_bytes()).decode()
        self.assertIn(".SS muster token create\n", manual)
        self.assertIn(".TP\n\\fB\\-\\-port\\fR \\fIPORT\\fR\nThe server", manual)
        self.assertEqual(self.completions("wor"), ["worker"])
        self.assertEqual(self.completions("token", "cr"), ["create"])
        self.assertEqual(self.completions("worker", "--insecure", "--dev"), ["--device"])
        self.assertEqual(self.completions("worker", "--device", "c"), ["cpu", "cuda"])
        self.assertEqual(self.completions("worker", "--state_dir", ""), [])  # bash then offers files.

    def completions(self, *words):
        script = (
            ". muster/share/bash-completion/completions/muster; "
            'COMP_WORDS=(muster "$@") COMP_CWORD=$#; _muster; echo "${COMPREPLY[@]}"'
        )
        return self.call("bash", "-c", script, "bash", *words).stdout.split()


@unittest.skipUnless(os.geteuid() == 0 and shutil.which("dpkg"), "needs root and dpkg")
class Deb(InstalledTest):
    """dpkg installs into a folder, and a stand-in for systemctl records its arguments."""

    def setUp(self):
        super().setUp()
        self.root, self.calls = self.folder / "root", self.folder / "calls"
        for folder in ("var/lib/dpkg", "run/systemd/system", "etc"):
            (self.root / folder).mkdir(parents=True)
        for name in ("passwd", "group"):
            (self.root / "etc" / name).touch()
        write_script(self.folder / "bin/systemctl", f'echo "$@" >> {self.calls}')
        self.environment["PATH"] = f"{self.folder}/bin:{self.environment['PATH']}"

    def dpkg(self, *arguments):
        """Returns the calls of systemctl."""
        self.calls.write_text("")
        force = "--force-script-chrootless,depends,unsafe-io"
        self.call("dpkg", f"--root={self.root}", f"--log={self.folder}/log", force, *arguments)
        return self.calls.read_text().splitlines()

    def start_daemons(self, pool):
        """Starts a server, two storage nodes and a coordinator."""
        state = self.root / "var/lib/muster"
        server = pool.start("server", state=str(state / "server"))
        server.wait_for("serving on")
        for name in ("first", "second"):
            pool.start("worker", "--role", "storage", "--drain", "0", state=str(state / name))
        pool.start("coordinator", "--drain", "0", state=str(state / "coordinator"))
        server.wait_for("joined", 3)

    def test_a_job_survives_an_upgrade_and_a_removal(self):
        deb, bin_dir, settings = package("*.deb"), self.root / "usr/bin", self.root / "etc/muster/muster.toml"
        self.assertEqual(self.call("dpkg-deb", "--field", deb, "Recommends").stdout, "bubblewrap\n")
        self.assertEqual(self.dpkg("--install", deb), ["daemon-reload"])
        self.assertRegex((self.root / "etc/passwd").read_text(), "(?m)^muster:.*:/var/lib/muster:")
        if shutil.which("systemd-sysusers"):
            self.assertRegex((self.root / "etc/group").read_text(), "(?m)^render:.*:muster$")
        self.assertIn("extra [gguf]", self.call(bin_dir / "muster-engine-llama", "cards").stdout)
        self.assertEqual(settings.parent.stat().st_mode & 0o777, 0o750)
        settings.write_text("# edited\n")
        pool = Pool(bin_dir)
        self.addCleanup(pool.close)
        self.start_daemons(pool)
        run = pool.begin_run(*JOB)
        eventually(lambda: "random-neox" in pool.muster("jobs").stdout, "the job was not accepted")

        self.assertIn("--no-block try-restart muster.service muster-worker.service", self.dpkg("--install", deb))
        self.assertEqual(settings.read_text(), "# edited\n")
        self.assertTrue(all(daemon.alive() for daemon in pool.daemons))

        self.assertIn("stop muster-worker.service muster.service", self.dpkg("--purge", "muster"))
        self.assertFalse((bin_dir / "muster").exists())
        pool.forget_daemons()

        self.dpkg("--install", deb)
        self.start_daemons(pool)
        for _ in range(2):
            pool.start("worker", "--role", "compute", "--threads", "1")
        code, table, messages = run.end()
        self.assertEqual(code, 0, messages)
        self.assert_is_table_of_job(table, bin_dir)


class Definitions(InstalledTest):
    def test_the_examples_in_the_configuration_files_are_valid(self):
        for unit in (ROOT / "packaging/deb/files/usr/lib/systemd/system").iterdir():
            command, file = re.search(r"ExecStart=/usr/bin/muster (\w+) --config /(.*)", unit.read_text()).groups()
            examples = re.sub(r"(?m)^#(\w+ = )", r"\1", (ROOT / "packaging/deb/files" / file).read_text())
            # Only the first error is reported, and this setting is checked last. It keeps the daemon from starting.
            (self.folder / "settings").write_text(examples + "log_level = 'none'\n")
            done = self.call(Path(BIN, "muster"), command, "--config", "settings", code=2)
            self.assertIn("log_level", done.stderr)

    def test_a_source_build_names_every_missing_package_that_dev_installs(self):
        dev = (ROOT / "tools/dev/lib/programs.sh").read_text()
        lists = " ".join(re.findall(r"^(?:LIBRARIES|PROGRAM_PACKAGES)=\(([^)]*)\)", dev, re.MULTILINE))
        needed = {name for name in lists.split() if not name.startswith(('"', "python", "ca-certificates"))}
        with mock.patch.dict(os.environ, PATH=str(self.folder)), self.assertRaises(SystemExit) as stopped:
            source_build.check_system_packages([self.folder])
        named = re.search(r"sudo apt-get install --no-install-recommends (.*)", stopped.exception.code)[1]
        self.assertEqual(set(named.split()), needed)

    def test_a_source_build_finds_the_packages_that_dev_has_installed(self):
        if Path(DEPS, "toolchain").read_text().strip() != "debian":
            self.skipTest("needs Debian's packages")
        source_build.check_system_packages(source_build.include_folders())


if __name__ == "__main__":
    unittest.main()
