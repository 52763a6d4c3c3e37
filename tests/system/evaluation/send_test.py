"""What send.py asks of Docker, with a stand-in for it. tests/containers runs send.py with a real one."""

import csv
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from tests.support.programs import ROOT

DOCKER = f"""#!{sys.executable}
import json, os, sys
if "--entrypoint=stat" in sys.argv:
    sys.exit(print(os.environ.get("OWNER", "1000")))
if sys.argv[1] == "run":
    print(json.dumps([sys.argv[2:], dict(os.environ)]))
    sys.exit(69)
if "DOWN" in os.environ:
    sys.exit("Cannot connect to the Docker daemon")
print(os.environ.get(sys.argv[1].upper(), "something"))
"""
# When the tests run as root, this tells the caller's own flags from those for a container's root.
ROOTS_GROUPS = [4242] if os.getuid() == 0 else None


class SendThroughDocker(unittest.TestCase):
    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.work = self.home / 'a "b", c:d'
        self.work.mkdir()
        shutil.copy(ROOT / "send.py", self.home)
        (self.home / "docker").write_text(DOCKER)
        (self.home / "docker").chmod(0o755)

    def send(self, *arguments, cwd=None, **env):
        command = [sys.executable, "-S", self.home / "send.py", *arguments]
        env = {"HOME": str(self.home), "PATH": str(self.home), **env}
        options = {"capture_output": True, "text": True, "timeout": 60, "extra_groups": ROOTS_GROUPS}
        return subprocess.run(command, cwd=cwd or self.work, env=env, **options)

    def docker_run(self, *arguments, **more):
        """Returns Docker's flags, muster's arguments and Docker's environment."""
        done = self.send(*arguments, **more)
        self.assertEqual(done.returncode, 69, done.stderr)
        words, environment = json.loads(done.stdout)
        image = words.index("run") - 1
        self.assertIn(f"image: {words[image]}\n", (ROOT / "docker-compose.yml").read_text())
        return words[:image], words[image + 2 :], environment

    def test_the_address_is_on_line_13(self):
        self.assertEqual((ROOT / "send.py").read_text().splitlines()[12], 'SERVER = ""')

    def test_a_missing_step_is_named(self):
        for env, words in (
            ({"PATH": str(self.work)}, "Docker is not on PATH"),
            ({"DOWN": "1"}, "Cannot connect to the Docker daemon"),
            ({"IMAGES": ""}, "Run 'docker-compose build'"),
        ):
            done = self.send(**env)
            self.assertEqual((done.returncode, done.stdout), (127, ""))
            self.assertIn(words, done.stderr)

    def test_arguments_arrive_unchanged_and_nothing_is_pulled(self):
        given = ["--prompt", "$(id) `id` 'a' \"b\"\n*", "", "--rubric", "x" * 5000, "--token_file"]
        flags, arguments, _ = self.docker_run(*given)
        self.assertEqual(arguments, given)
        self.assertLessEqual({"--pull=never", "--network=host", f"--user={os.getuid()}:{os.getgid()}"}, set(flags))

    def test_secrets_stay_out_of_arguments(self):
        env = {"MUSTER_TOKEN": "secret-1", "HF_TOKEN": "secret-2", "OTHER": "1", "MUSTER_LM_EVAL": "/opt/lm-eval"}
        (self.home / "token").write_text("secret-3")
        for given, token in (
            ([], "secret-1"),
            (["--token_file", "../token"], "secret-3"),
            (["--token_file=~/token"], "secret-3"),
        ):
            flags, arguments, environment = self.docker_run(*given, "--force", **env)
            self.assertEqual((arguments, environment["MUSTER_TOKEN"]), (["--force"], token))
            self.assertNotRegex(" ".join(flags), "secret-|OTHER|MUSTER_LM_EVAL")
            self.assertLessEqual({"--env=MUSTER_TOKEN", "--env=HF_TOKEN"}, set(flags))

    def test_mounts_have_the_hosts_paths_unless_they_would_hide_the_image(self):
        flags, _, _ = self.docker_run(MUSTER_DATA_DIR="/etc", HF_HOME="~/hub")
        mounts = list(csv.reader(flag.removeprefix("--mount=") for flag in flags if flag.startswith("--mount=")))
        for path in (self.work, self.home / ".config/muster", self.home / "hub"):
            self.assertIn(["type=bind", f"source={path}", f"target={path}"], mounts)
        self.assertIn(["type=bind", "source=/etc", "target=/host/etc", "readonly"], mounts)
        self.assertIn("--env=MUSTER_DATA_DIR=/host/etc", flags)
        self.assertIn("--workdir=/host/usr", self.docker_run(cwd="/usr")[0])

    def test_a_file_outside_the_current_folder_is_named(self):
        (self.work / "here.csv").touch()
        (self.home / "there.csv").touch()
        self.assertEqual(self.send("--tasks", "here.csv").stderr, "")
        self.assertIn("sees only the current folder, not ../there.csv", self.send("--tasks=../there.csv").stderr)

    def test_docker_desktop_reaches_the_host_by_name(self):
        for server, expected in (
            ("", "host.docker.internal"),
            ("localhost:31000", "host.docker.internal:31000"),
            ("192.0.2.7", "192.0.2.7"),
        ):
            flags, _, environment = self.docker_run(INFO="Docker Desktop []", MUSTER_SERVER=server)
            self.assertNotIn("--network=host", flags)
            self.assertIn("--env=MUSTER_SERVER", flags)
            self.assertEqual(environment["MUSTER_SERVER"], expected)

    def test_the_root_of_rootless_docker_is_the_caller(self):
        self.assertIn("--user=0:0", self.docker_run(INFO="Debian [name=rootless]")[0])

    def test_docker_desktop_for_linux_runs_as_root_if_root_owns_the_callers_files(self):
        groups = ROOTS_GROUPS or os.getgroups()
        own = [f"--user={os.getuid()}:{os.getgid()}", *(f"--group-add={group}" for group in groups)]
        for owner, expected in (("0", ["--user=0:0"]), ("1000", own)):
            flags = self.docker_run(INFO="Docker Desktop []", OWNER=owner)[0]
            self.assertEqual([flag for flag in flags if flag.startswith(("--user", "--group-add"))], expected)

    def test_rootless_docker_is_warned_of_a_server_on_localhost(self):
        for arguments, server, is_warned in (
            ([], "", True),
            ([], "localhost:31000", True),
            ([], "192.0.2.7", False),
            (["--ip=192.0.2.7"], "", False),
            (["--local"], "", False),
        ):
            done = self.send(*arguments, INFO="Debian [name=rootless]", MUSTER_SERVER=server)
            self.assertEqual((done.returncode, "may not reach" in done.stderr), (69, is_warned), done.stderr)

    def test_the_key_of_a_served_model_is_passed_on_by_name(self):
        flags = self.docker_run(OPENAI_API_KEY="secret", OPENAI_BASE_URL="http://192.0.2.7/v1")[0]
        self.assertLessEqual({"--env=OPENAI_API_KEY", "--env=OPENAI_BASE_URL"}, set(flags))
        self.assertNotIn("secret", " ".join(flags))


if __name__ == "__main__":
    unittest.main()
