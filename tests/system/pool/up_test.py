"""`muster up`, the configuration file and `muster service`."""

import os
import pty
import re
import shutil
import signal
import socket
import subprocess
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from tests.support.descendants import flags_of, processes_with, programs_with
from tests.support.namespaces import needs_namespaces
from tests.support.processes import Process, free_port
from tests.support.programs import NEOX
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

JOB = ("--llm_name", NEOX, "--tasks", "tinyMMLU", "--limit", "2")
TOKEN = r"muster_[\w-]{80}"


class UpTest(PoolTest):
    def begin(self, *command, env=None, **more):
        self.daemons.append(Process(command, env={**self.environment, **(env or {})}, **more))
        return self.daemons[-1]

    def parts(self, find=programs_with):
        """The processes of `muster up`, by command."""
        commands = {pid: flags_of(pid) for pid in find("XDG_STATE_HOME=" + self.path("state"))}
        return {words[1]: pid for pid, words in commands.items() if words[:1] == [self.program]}


class Up(UpTest):
    def setUp(self):
        super().setUp()
        self.website = f"127.0.0.1:{free_port()}"
        self.flags = ["--ip", "127.0.0.1", "--port", str(self.port), "--listen", self.website, "--status_port", "0"]

    def up(self, *flags):
        up = self.begin(self.program, "up", *self.flags, *flags)
        up.wait_for("to get a join line")
        before_summary = "\n".join(up.lines).partition("the pool is up")[0]
        self.assertIn("coordinator: connected to the server", before_summary)
        return up

    def listed_jobs(self):
        """Empty until the website has read the pool."""
        try:
            with urllib.request.urlopen(f"http://{self.website}/api/v1/jobs", timeout=30) as reply:
                return reply.read().decode()
        except urllib.error.HTTPError:
            return ""

    def test_serves_restarts_its_parts_and_stops(self):
        state = self.path("my state")
        config = self.write(
            "muster.toml",
            f'\ufeff[up]\r\nstate-dir = "{state}"\r\nport = 1  # The flag wins.\r\n'
            f"[server]\r\nallow_model = ['a/*', '{NEOX}']\r\nretain = 0.5\r\nno_reuse = true\r\n"
            f"[mailer]\r\nsmtp = 'smtp://127.0.0.1:{free_port()}'\r\n"
            "from = 'pool@example.org'\r\nurl = 'http://example.org'\r\n",
        )
        up = self.up("--config", config)
        self.assertEqual(set(self.parts()), {"up", "server", "coordinator", "website", "mailer", "worker"})
        self.assertEqual(up.count(f"its website is http://{self.website}$"), 1)
        self.assert_fails(self.muster("run", "--llm_name", "b/c", "--tasks", "tinyMMLU"), 77, "b/c")
        self.assert_fails(self.muster("up", "--config", config, *self.flags), 69, "'muster up' is already running")

        def run_logged(what, *more, typed=None):
            (line,) = (line for line in up.lines if what in line)
            words = line.partition(": muster")[2].replace("EMAIL", "ada@example.org")
            command = " ".join([self.program + words, *more])
            done = subprocess.run(command, shell=True, capture_output=True, text=True, input=typed, check=False)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        self.assertRegex(run_logged("join line"), f"MUSTER_TOKEN={TOKEN} muster worker")
        run_logged("first account", "--password_stdin", typed="a long enough password\n")

        alone = self.muster("run", *JOB, "--name", "alone")
        self.assertEqual(alone.returncode, 0, alone.stderr)
        self.assertNotIn("too few machines", self.muster("why", "alone").stdout)
        self.succeed("publish", "--scores", "alone")

        waiting = self.begin_run(*JOB, "--quorum_wait", "600")
        waiting.wait_for("waiting up to 600 s for another machine to cross-check; --redundancy 1")
        waiting.kill()

        before = self.parts()
        os.kill(before["server"], signal.SIGKILL)
        os.kill(before["website"], signal.SIGTERM)
        up.wait_for("the server was killed by signal 9; restarting it")
        up.wait_for("the website is at", 2)
        up.wait_for("worker: connected to the server", 2)
        eventually(lambda: os.path.basename(NEOX) in self.listed_jobs(), "the website does not list the job")
        self.assertEqual(up.stop(signal.SIGINT), 0)
        eventually(lambda: not self.parts(processes_with), "a part is left")
        self.assertNotRegex("\n".join(up.lines + up.printed), TOKEN)

    def test_no_part_outlives_a_kill(self):
        up = self.up("--no_worker")
        self.assertEqual(set(self.parts()), {"up", "server", "coordinator", "website"})
        up.kill()
        eventually(lambda: not self.parts(processes_with), "a part is left")

    def test_a_worker_of_another_pool_is_left_alone(self):
        for _ in range(2):  # The second start finds a worker of its own pool.
            up = self.up()
            up.wait_for("worker: connected to the server")
            self.assertEqual(up.stop(signal.SIGINT), 0)
        state = Path(self.path("state", "muster"))
        certificate = (state / "worker" / "membership.pem").read_bytes()
        for part in ("server", "coordinator"):
            shutil.rmtree(state / part)
        self.assertEqual(self.up().count("belongs to another pool"), 1)
        self.assertNotIn("worker", self.parts())
        self.assertEqual((state / "worker" / "membership.pem").read_bytes(), certificate)

    def test_a_replaced_server_does_not_take_the_pool_back(self):
        key = self.write("pool.key", "0123456789abcdef" * 4)
        up = self.up("--no_worker", "--config", self.write("muster.toml", f"[server]\npool_key = '{key}'\n"))
        shared = ("--database", self.path("state", "muster", "server", "server.db"), "--pool_key", key)
        second = self.start("server", *shared, "--idle_after_takeover", port=free_port())
        self.assertEqual(up.wait(60), 0)
        self.start("server", *shared, port=free_port())
        second.wait_for("stays idle")
        self.assertTrue(second.alive())
        self.assertEqual(second.stop(), 0)

    def test_a_failed_start_gives_one_message(self):
        for port, flag in ((self.port, "--port"), (int(self.website.partition(":")[2]), "--listen")):
            with socket.create_server(("127.0.0.1", port)):
                done = self.muster("up", *self.flags)
            self.assert_fails(done, 69, "the port is in use", flag)
            self.assertEqual(len(done.stderr.splitlines()), 1, done.stderr)
        config = self.write("muster.toml", f"[website]\ndownloads = '{self.path('missing')}'\n")
        done = self.muster("up", *self.flags, "--no_worker", "--config", config)
        self.assert_fails(done, 78, "is not a directory")
        self.assertEqual(self.parts(processes_with), {})


@needs_namespaces
class TwoMachines(UpTest):
    def machine(self):
        """A process in a new network namespace, and the words that run a command there."""
        holder = self.begin("unshare", "--net", "sh", "-c", "ip link set lo up && echo made >&2 && exec sleep 900")
        eventually(lambda: holder.count("made") or not holder.alive(), "no namespace was made")
        if not holder.count("made"):
            self.skipTest("no namespace can be made here")
        return holder.process.pid, ["nsenter", "--net", "--target", str(holder.process.pid)]

    def test_a_pool_of_two_machines_takes_three_commands(self):
        (_, first), (second_pid, second) = self.machine(), self.machine()
        for where, script in (
            # The first interface is like Docker's bridge: it does not lead to other machines.
            (first, "ip link add x0 type veth peer x1; ip address add 198.19.0.1/24 dev x0; ip link set x0 up"),
            (first, f"ip link add v0 type veth peer v1 netns {second_pid}; ip address add 198.18.0.1/24 dev v0"),
            (first, "ip link set v0 up; ip route add default via 198.18.0.2"),
            (second, "ip address add 198.18.0.2/24 dev v1; ip link set v1 up"),
        ):
            subprocess.run([*where, "sh", "-ec", script], check=True)
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        up = self.begin(*first, self.program, "up", in_child=lambda: os.dup2(terminal, 1))
        os.close(terminal)
        shown = ""
        while "muster run" not in shown:
            shown += os.read(screen, 4096).decode()
        self.assertIn("http://198.18.0.1:30001", shown)
        self.assertIn("muster user create", shown)

        there = {"XDG_STATE_HOME": self.path("there"), "PATH": f"{os.path.dirname(self.program)}:{os.environ['PATH']}"}
        join_line = re.search(r"MUSTER_TOKEN=[^\r\n]*", shown)[0]
        self.begin(*second, "sh", "-c", f"exec env {join_line}", env=there).wait_for("connected to the server")

        run = self.begin(*first, self.program, "run", *JOB)
        self.assertEqual(run.wait(300), 0, run.lines)
        self.assertRegex("\n".join(run.printed), r"\|tinyMMLU *\|.*\| +2\|exact")
        self.assertNotRegex("\n".join(up.lines), TOKEN)


class Config(UpTest):
    def test_mistakes_name_the_line_and_the_fix(self):
        for text, message in (
            ("[server]\n\nprot = 1", "line 3: unknown key 'prot' in [server]; did you mean 'port'?"),
            ("[up]\nsmtp = 'x'", "it belongs in [mailer]"),
            ("[worker]\ntoken = 'hunter2'", "did you mean 'token_file'?"),
            ("[sever]", "unknown section [sever]; did you mean [server]?"),
            ("port = 1", "'port' is outside any section"),
            ("[server]\nport = 70000", "line 2: port: "),
            ("[server]\nport = [1, 2]", "takes one value"),
            ("[server]\nno_reuse = 'false'", "must be true or false"),
            ("[server]\nno_reuse = true\nno-reuse = false", "set twice"),
            ("[server]\ndatabase = postgresql://a:hunter2@b/c", "line 2: not valid TOML"),
            ("[server]\nip = \u201c127.0.0.1\u201d", "straight quotes"),
            ("[mailer]\nsmtp = 'imap://a:hunter2@b'", "must begin with smtp:// or smtps://"),
            ("[" + "a." * 400_000 + "a]", "more than 10000 dots"),
            ("[server]".encode("utf-16"), "save it as UTF-8"),
        ):
            with self.subTest(text[:80]):
                done = self.muster("coordinator", "--config", self.write("bad.toml", text), seconds=60)
                self.assert_fails(done, 2, "bad.toml: ", message)
                self.assertNotIn("hunter2", done.stderr)
        self.assert_fails(self.muster("worker", "--config", self.path("missing.toml")), 78, "missing.toml")


@needs_namespaces
class Service(UpTest):
    """A mount namespace replaces /etc/systemd/system, and a user namespace makes the command another user's."""

    def setUp(self):
        super().setUp()
        for folder in ("tools", "units"):
            os.mkdir(self.path(folder))
        for tool in ("systemctl", "loginctl"):
            script = f'#!/bin/sh\necho {tool} "$@" >> {self.path("calls")}\n[ "$FAILING" != {tool} ]\n'
            os.chmod(self.write(f"tools/{tool}", script), 0o755)
        self.as_user = ["unshare", "--user", "--map-user=1000"]
        mount = f'mount --bind {self.path("units")} /etc/systemd/system && exec "$@"'
        self.as_root = ["unshare", "--mount", "sh", "-c", mount, "sh"]
        if any(subprocess.run([*who, "true"], check=False).returncode for who in (self.as_user, self.as_root)):
            self.skipTest("no namespace can be made here")

    def service(self, who, *words, **env):
        env = {**os.environ, **self.environment, "PATH": f"{self.path('tools')}:{os.environ['PATH']}", **env}
        command = [*who, self.program, "service", *words]
        return subprocess.run(command, env=env, capture_output=True, text=True, check=False)

    def calls(self):
        return Path(self.path("calls")).read_text().splitlines()

    def verify(self, unit):
        if shutil.which("systemd-analyze"):
            done = subprocess.run(["systemd-analyze", "verify", unit], capture_output=True, text=True, check=False)
            self.assertNotIn(unit.name, done.stderr)

    def test_a_user_service_keeps_secrets_out_of_its_unit(self):
        flags = ("--owner", '100% "$HOME" \\', "--proxy", "http://u:hunter2@127.0.0.1:3128")
        done = self.service(self.as_user, "install", "worker", "--", *flags, MUSTER_TOKEN='se"cr$et', OTHER="x")
        self.assertEqual(done.returncode, 0, done.stderr)
        unit = Path(self.path("config", "systemd", "user", "muster-worker.service"))
        self.assertIn(f'ExecStart="{self.program}" "worker" "--owner" "100%% \\"$$HOME\\" \\\\"\n', unit.read_text())
        self.assertIn("WantedBy=default.target", unit.read_text())
        self.assertIn("\nCPUWeight=5\n", unit.read_text())
        self.verify(unit)
        variables = Path(re.search("EnvironmentFile=(.*)", unit.read_text())[1])
        self.assertEqual(variables.stat().st_mode & 0o777, 0o600)
        lines = variables.read_text().splitlines()
        self.assertIn('MUSTER_TOKEN="se\\"cr\\$et"', lines)
        self.assertIn('https_proxy="http://u:hunter2@127.0.0.1:3128"', lines)
        self.assertNotIn('OTHER="x"', lines)
        self.assertEqual(
            self.calls()[-3:],
            [
                "systemctl --user enable --quiet muster-worker.service",
                "systemctl --user restart muster-worker.service",
                "loginctl --no-ask-password enable-linger",
            ],
        )
        self.assertIn("enable-linger", self.service(self.as_user, "install", "worker", FAILING="loginctl").stderr)
        for _ in range(2):
            self.assertEqual(self.service(self.as_user, "remove", "worker").returncode, 0)
        self.assertIn("systemctl --user disable --quiet --now muster-worker.service", self.calls())
        self.assertEqual(os.listdir(unit.parent), [])

    def test_a_system_service(self):
        self.assert_fails(self.service(self.as_root, "install", "up", "--", "--prot=1"), 2, "did you mean --port?")
        done = self.service(self.as_root, "install", "worker", "--", "--token_file", "muster_" + "x" * 80)
        self.assert_fails(done, 2, "put the token in MUSTER_TOKEN")
        done = self.service(self.as_root, "install", "up", FAILING="systemctl")
        self.assert_fails(done, 69, "systemd is not running")
        self.assertEqual(os.listdir(self.path("units")), [])
        self.assertEqual(self.service(self.as_root, "install", "up").returncode, 0)
        unit = Path(self.path("units", "muster.service"))
        for line in ("Restart=on-failure", "WantedBy=multi-user.target"):
            self.assertIn(line, unit.read_text().splitlines())
        self.verify(unit)
        self.assertEqual(self.calls()[-1], "systemctl restart muster.service")
        unit.write_text("[Service]\n")
        for action in ("install", "remove"):
            self.assert_fails(self.service(self.as_root, action, "up"), 78, "was not written by")
        self.assertEqual(unit.read_text(), "[Service]\n")


if __name__ == "__main__":
    unittest.main()
