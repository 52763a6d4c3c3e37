"""The images, the whole pool of docker-compose.yml, and send.py, in real containers of a Docker of their own.
manual_test.py has the manual's scenarios."""
import json
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from tests.containers.docker import CHECKOUT, FOR_GGUF, FOR_GPUS, Docker
from tests.containers.table import LIMIT, SMOL_THERE, expected_values, say, values_of
from tests.support.evaluation import scores_alone
from tests.support.programs import BIN, MODELS, NEOX, SMOL
from tests.support.stand_in_driver import NAME, make_driver
from tests.support.waiting import eventually, until

HOST = "172.17.0.1"  # The machine itself, as its containers see it.
GKE_DRIVER = "/usr/local/nvidia/lib64"
GGUF_FILES = os.path.join(os.path.dirname(MODELS), "deps/smol-gguf")
IMAGES = ("muster:0.10.0", "muster-worker:0.10.0", "muster-sql:0.10.0", "sit-distibuted-master", "sit-distributed-slave", FOR_GPUS, FOR_GGUF)
docker = None


def setUpModule():
    global docker
    docker = Docker()
    unittest.addModuleCleanup(docker.close)
    docker.build_images(for_gpus=True)
    docker.start()


class ContainerTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        # What a user writes who has models in a folder of his own.
        self.models = os.path.join(folder.name, "models.yml")
        mounted = "{volumes: ['" + MODELS + ":/models:ro']}"
        with open(self.models, "w") as file:
            file.write(f"services: {{worker: {mounted}, run: {mounted}}}\n")
        self.addCleanup(self.remove_everything)

    def remove_everything(self):
        names = docker.ask("ps", "-aq", "--filter", "label=muster.test").split()
        if names:
            docker.do("docker", "rm", "-fv", *names)
        self.compose("down", "-v", "--remove-orphans", "-t", "2")

    def compose(self, *words, **more):
        return docker.do("docker-compose", "-f", "docker-compose.yml", "-f", self.models, *words, **more)

    def on_server(self, *words, **more):
        """A command of muster's in the server's container."""
        return self.compose("exec", "-T", "server", "muster", *words, **more)

    def states(self):
        """Of the pool's machines; none while the server does not answer."""
        asked = self.on_server("status", "--json", check=False)
        return sorted(machine["state"] for machine in json.loads(asked.stdout)["machines"]) if asked.returncode == 0 else []

    def token(self, role):
        return self.on_server("token", "create", "--role", role).stdout.strip()

    def start_server(self):
        self.compose("up", "-d", "sql", "server")
        eventually(lambda: docker.state("muster_server_1", ".State.Health.Status") == "healthy", "the server is not healthy")

    def run_container(self, name, *words):
        """`docker run`, of which only the name and a label are the test's."""
        docker.do("docker", "run", "-d", "--name", name, "--label", "muster.test", *words)

    def begin_master(self):
        self.run_container("master", "-p", "8786:8786", "-p", "8787:8787", "-e", "MUSTER_TOKEN=" + self.token("coordinator"),
                           "sit-distibuted-master", "--ip", HOST, "--port", "30000")
        docker.wait_for("master", "connected to the server")

    def begin_slave(self, number, token):
        port = str(51591 + number)
        self.run_container(f"slave-{number}", "-p", f"{port}:{port}", "--gpus=all", "--restart=on-failure", "-v", f"{MODELS}:/models:ro",
                           "-e", f"MUSTER_TOKEN={token}", "sit-distributed-slave", "--ip", HOST, "--port", "30000", "--storage_ip",
                           HOST, "--storage_port", port)
        docker.wait_for(f"slave-{number}", "connected to the server")

    def gather(self, slaves):
        """The manual's steps 1 to 4."""
        self.start_server()
        token = self.token("worker")
        for number in range(1, slaves + 1):
            self.begin_slave(number, token)
            if number <= 2:
                docker.wait_for(f"slave-{number}", "storage: ready")
                docker.wait_for("muster_server_1", "holds a copy", count=number)
        self.assertNotIn("storage: ready", docker.said("slave-3"))
        self.begin_master()

    def assert_table(self, run):
        code = run.wait(600)
        table = "\n".join(run.printed)
        self.assertEqual(code, 0, "\n".join(run.lines))
        self.assertEqual(values_of(table), expected_values(), table)
        say(f"the table after {time.monotonic() - run.began:.1f} s:\n" + table)


class Images(ContainerTest):
    def shell(self, image, line, *flags):
        return docker.do("docker", "run", "--rm", "--label", "muster.test", "--entrypoint", "sh", *flags, image, "-c", line, check=False)

    def test_have_no_root_no_compiler_and_nothing_of_where_they_were_built(self):
        base = self.shell("debian:bookworm-slim", "sha256sum /etc/ssl/certs/ca-certificates.crt").stdout
        for image in IMAGES:
            with self.subTest(image=image):
                say(f"{image}: {int(docker.state(image, '.Size')) / 1e6:.0f} MB")
                self.assertNotEqual(self.shell(image, "id -u").stdout.strip(), "0")
                python = " python3" if image in ("muster-worker:0.10.0", "muster-sql:0.10.0") else ""
                found = self.shell(image, f"for tool in cc gcc g++ ld make cmake pip{python}; do command -v $tool; done").stdout
                self.assertEqual(found, "")
                self.assertEqual(self.shell(image, "sha256sum /etc/ssl/certs/ca-certificates.crt").stdout, base)
                words = docker.ask("history", "--no-trunc", "--format", "{{.CreatedBy}}", image) + docker.ask("inspect", image)
                self.assertNotRegex(words.lower(), r"https?://|_proxy|index-url")
                self.assertNotEqual(docker.state(image, ".Config.Healthcheck"), "<nil>")

    def test_the_coordinator_has_lm_eval(self):
        line = """echo '{"tasks": ["ifeval", "minerva_math500"]}' > /tmp/request.json; muster-lm-eval resolve /tmp >&2; cat /tmp/reply.json"""
        done = self.shell("muster:0.10.0", line, "--read-only", "--tmpfs", "/tmp", "--network", "none", "-e", "HF_HUB_OFFLINE=1")
        self.assertEqual(json.loads(done.stdout).get("tasks"), ["ifeval", "minerva_math500"], done.stdout)

    def test_the_native_worker_is_under_150_mb(self):
        self.assertLess(int(docker.state("muster-worker:0.10.0", ".Size")), 150e6)

    def test_work_under_a_root_that_cannot_be_written_and_without_capabilities(self):
        done = docker.do("docker", "run", "--rm", "--label", "muster.test", "--read-only", "--tmpfs", "/tmp", "--cap-drop", "ALL",
                         "--security-opt", "no-new-privileges", "--network", "none", "-v", f"{MODELS}:/models:ro", "--entrypoint",
                         "/usr/bin/muster-engine", "muster-worker:0.10.0", "info", "--model", SMOL_THERE)
        self.assertIn('"parameters"', done.stdout)

    def test_that_for_gpus_has_the_transformers_engine(self):
        """With a stand-in driver, PyTorch finds no usable GPU and computes on the CPU; the small image says what it lacks."""
        line = ("""echo '{"context": "a", "continuation": " b"}' | """
                f"muster-engine score --model {SMOL_THERE} --requests /dev/stdin --output /dev/stdout")
        with tempfile.TemporaryDirectory() as driver:
            os.chmod(driver, 0o755)
            make_driver(driver)
            flags = ("--read-only", "--tmpfs", "/tmp", "-v", f"{MODELS}:/models:ro", "-v", f"{driver}:{GKE_DRIVER}:ro")
            for_cpus = self.shell("muster-worker:0.10.0", line, *flags, "-e", f"LD_LIBRARY_PATH={GKE_DRIVER}")
            for_gpus = self.shell(FOR_GPUS, line, *flags)
            checked = self.shell(FOR_GPUS, "muster doctor --json --device cuda || true", *flags)
        self.assertIn("transformers cannot use any GPU", checked.stdout)  # muster found the driver and asked PyTorch.
        self.assertIn(f"{NAME} needs the transformers engine", for_cpus.stderr)
        self.assertNotIn("needs the transformers engine", for_gpus.stderr)
        self.assertAlmostEqual(*(json.loads(done.stdout)["loglikelihood"] for done in (for_cpus, for_gpus)), delta=2e-4)

    def test_that_for_gguf_files_runs_one_confined(self):
        flags = ("--read-only", "--tmpfs", "/tmp", "--cap-drop", "ALL", "--security-opt", "no-new-privileges", "--network", "none",
                 "-v", f"{MODELS}:/models:ro", "-v", f"{GGUF_FILES}:/gguf:ro")
        # ggml lists Mesa's software device only if it is named.
        inside = json.loads(self.shell(FOR_GGUF, "GGML_VK_VISIBLE_DEVICES=0 muster-engine-llama cards", *flags).stdout)
        outside = json.loads(subprocess.check_output([os.path.join(BIN, "muster-engine-llama"), "cards"]))
        self.assertCountEqual(inside["backends"], ["CPU", "Vulkan"])
        self.assertEqual(inside["confinement"], outside["confinement"])
        line = """echo '{"context": "a", "continuation": " b"}' > /tmp/in; muster-engine score --requests /tmp/in --output /dev/stdout"""
        runs = [self.shell(FOR_GGUF, f"{line} --model {model}", *flags) for model in ("/gguf/F32.gguf", SMOL_THERE)]
        self.assertAlmostEqual(*(json.loads(done.stdout)["loglikelihood"] for done in runs), delta=0.05)

    def test_that_for_gguf_files_has_shaders_for_matrix_cores(self):
        for extension in ("SPV_KHR_cooperative_matrix", "SPV_NV_cooperative_matrix2", "SPV_KHR_integer_dot_product"):
            with self.subTest(extension):
                found = self.shell(FOR_GGUF, f"grep -l {extension} /usr/lib/muster/llama/*.so || true").stdout
                self.assertEqual(found, "/usr/lib/muster/llama/libggml-vulkan.so\n")


class Database(ContainerTest):
    ADDRESS, FILE = "postgresql:///muster?host=/run/muster-sql", "/var/lib/muster/pool.backup"

    def test_starts_again_when_its_folder_was_opened_to_its_group(self):
        """As Kubernetes does whenever it mounts a claim (fsGroup)."""
        self.start_server()
        docker.do("docker", "exec", "muster_sql_1", "chmod", "2770", "/var/lib/muster-sql/data")
        self.compose("restart", "sql")
        eventually(lambda: docker.state("muster_sql_1", ".State.Health.Status") == "healthy", "the database does not start again")

    def test_is_restored_as_documented(self):
        self.start_server()
        token = json.loads(self.on_server("token", "create", "--json").stdout)["token"]
        self.on_server("backup", self.FILE, "--database", self.ADDRESS)
        self.on_server("token", "revoke", token)
        self.compose("stop", "server", "website", "email")
        self.compose("run", "--rm", "-T", "server", "restore", self.FILE, "--replace", "--database", self.ADDRESS)
        self.start_server()
        self.assertIn(token, [row["token"] for row in json.loads(self.on_server("token", "ls", "--json").stdout)["tokens"]])

    def test_is_restored_into_a_new_volume(self):
        self.start_server()
        token = json.loads(self.on_server("token", "create", "--json").stdout)["token"]
        self.on_server("backup", self.FILE, "--database", self.ADDRESS)
        self.compose("down")
        docker.ask("volume", "rm", "muster_sql")
        self.compose("run", "--rm", "-T", "server", "restore", self.FILE, "--replace", "--database", self.ADDRESS)
        self.start_server()
        self.assertIn(token, [row["token"] for row in json.loads(self.on_server("token", "ls", "--json").stdout)["tokens"]])


class LentContainer(ContainerTest):
    def test_is_paused_and_replaced_as_documented(self):
        self.start_server()
        worker = ("muster-worker:0.10.0", "worker", "--status_port", "8787", "--ip", HOST, "--port", "30000")
        self.run_container("old", "-e", "MUSTER_TOKEN=" + self.token("worker"), *worker)
        docker.wait_for("old", "connected to the server")
        docker.ask("exec", "old", "muster", "machine", "pause", "--ip", HOST)
        docker.ask("stop", "-t", "70", "old")
        self.run_container("new", "--volumes-from", "old", *worker)
        docker.ask("rm", "old")
        docker.wait_for("new", "connected to the server")
        self.assertEqual(len(json.loads(self.on_server("machine", "ls", "--json").stdout)["machines"]), 1)
        self.assertIn("paused", self.on_server("machine", "ls").stdout)


class WholePool(ContainerTest):
    def test_up_is_a_pool_that_runs_a_job_and_keeps_what_it_was_told(self):
        began = time.monotonic()
        self.compose("up", "-d")
        whole = ["coordinator", "idle", "idle", "storage", "storage"]
        self.assertTrue(until(lambda: self.states() == whole), "not all came in")
        say(f"the pool is up after {time.monotonic() - began:.1f} s")
        run = docker.begin("docker-compose", "-f", f"{CHECKOUT}/docker-compose.yml", "-f", self.models, "run", "--rm", "-T", "run",
                           "--llm_name", SMOL_THERE, "--num_fewshot", "0", "--limit", str(LIMIT))
        self.assert_table(run)
        for name in self.of_the_pool():
            eventually(lambda name=name: docker.state(name, ".State.Health.Status") == "healthy", "a container is not healthy")
            self.assertEqual(docker.state(name, ".HostConfig.ReadonlyRootfs"), "true")
            self.assertEqual(docker.state(name, ".HostConfig.CapDrop"), "[ALL]")
            self.assertEqual(docker.state(name, ".HostConfig.RestartPolicy.Name"), "unless-stopped")
        self.assertIn("done", self.on_server("jobs").stdout)
        self.assert_pages()
        self.compose("stop")
        for name in self.of_the_pool():
            self.assertEqual(docker.state(name, ".State.ExitCode"), "0", docker.state(name, ".Name"))
        self.compose("up", "-d")
        self.assertIn("done", self.on_server("jobs").stdout)
        self.assertTrue(until(lambda: self.states() == whole), "not all came back")

    def test_two_llama_workers_run_a_shared_gguf_file(self):
        self.compose("up", "-d")
        self.compose("up", "-d", "--scale", "llama-worker=2", "llama-worker")
        eventually(lambda: self.states() == ["coordinator", *["idle"] * 4, "storage", "storage"], "not all machines joined")
        doctor = self.compose("exec", "-T", "llama-worker", "muster", "doctor", "--json", "--ip", "server", check=False)
        [check] = [one for one in json.loads(doctor.stdout)["checks"] if one["name"] == "gguf"]
        self.assertIn("backends: Vulkan, CPU", check["detail"])
        done = self.compose("run", "--rm", "-T", "-v", f"{GGUF_FILES}:/gguf:ro", "run", "--llm_name", "/gguf/F32.gguf", "--share_weights",
                            "--tasks", "tinyHellaswag", "--num_fewshot", "0", "--limit", str(LIMIT), seconds=600)
        say(done.stdout)
        self.assertIn("llama.cpp computed", done.stdout + done.stderr)
        self.assertEqual(values_of(done.stdout), [f"{value:.4f}" for value in scores_alone(SMOL, "tinyHellaswag", LIMIT)])

    @staticmethod
    def of_the_pool():
        """Its containers, whether they run or not. A build that was broken off leaves one, too."""
        return docker.ask("ps", "-aq", "--filter", "label=com.docker.compose.project=muster").split()

    def assert_pages(self):
        """The website's, where everybody finds them, and what its API says of the job."""
        self.assertIn('<script type="module"', self.page("/"))
        jobs = [json.loads(line) for line in self.on_server("jobs", "--json").stdout.splitlines()]
        self.on_server("publish", "--scores", jobs[-1]["job"])
        self.assertTrue(until(lambda: len(json.loads(self.page("/api/v1/leaderboard?show=all"))["items"]) == 1), "no run on the leaderboard")
        self.assertEqual(len(json.loads(self.page("/api/v1/machines"))["items"]), 5)

    def page(self, path):
        return docker.do(sys.executable, "-c", "import sys, urllib.request; sys.stdout.write(urllib.request.urlopen(sys.argv[1], "
                         "timeout=30).read().decode())", "http://127.0.0.1:30001" + path).stdout

    def test_sigterm_ends_each_as_the_first_process(self):
        self.gather(slaves=3)
        self.compose("up", "-d", "website", "email")
        for name in ("muster_website_1", "muster_email_1"):
            eventually(lambda name=name: docker.state(name, ".State.Health.Status") == "healthy", f"{name} is not healthy")
        for name in ("slave-3", "master", "muster_website_1", "muster_email_1", "muster_server_1", "muster_sql_1"):
            began = time.monotonic()
            docker.do("docker", "stop", "-t", "10", name)  # Whoever needs longer is killed, which is 137.
            say(f"{name} stops in {time.monotonic() - began:.2f} s")
            self.assertEqual(docker.state(name, ".State.ExitCode"), "0", docker.said(name)[-2000:])

    def test_a_refused_token_is_77_and_waits_longer_each_time(self):
        self.start_server()
        token = json.loads(self.on_server("token", "create", "--json").stdout)
        self.on_server("token", "revoke", token["token"])
        self.run_container("refused", "--restart=on-failure", "-e", "MUSTER_TOKEN=" + token["word"], "sit-distributed-slave",
                           "--ip", HOST, "--port", "30000")
        docker.wait_for("refused", "token .*revoked", count=4)
        self.assertEqual(docker.state("refused", ".State.ExitCode"), "77")
        begun = int(docker.state("refused", ".RestartCount"))
        time.sleep(20)  # What is claimed is about time.
        again = int(docker.state("refused", ".RestartCount")) - begun
        say(f"a refused machine was begun again {again} times in 20 s")
        self.assertLess(again, 8)


class Send(ContainerTest):
    """send.py for a user who is not root and has no muster."""
    USER = 4321

    def setUp(self):
        super().setUp()
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.work = self.home / 'my "runs", 1:2'
        shutil.copytree(NEOX, self.work / "model")
        shutil.copy(f"{CHECKOUT}/send.py", self.home)
        (self.work / "quiz.csv").write_text("question,A,B,answer\nOne?,yes,no,A\nTwo?,yes,no,B\n")
        self.start_server()
        self.researcher = self.token("researcher")
        (self.home / "token").write_text(self.researcher + "\n")
        subprocess.run(["chown", "-R", f"{self.USER}:{self.USER}", self.home], check=True)
        os.chmod(docker.folder, 0o711)
        os.chown(f"{docker.folder}/sock", self.USER, self.USER)

    def as_user(self, *command, **env):
        env = {"HOME": self.home, "PATH": os.path.dirname(shutil.which("docker")), "DOCKER_HOST": docker.env["DOCKER_HOST"], **env}
        return ["setpriv", f"--reuid={self.USER}", f"--regid={self.USER}", "--clear-groups", "env", "-i", "-C", str(self.work),
                *(f"{name}={value}" for name, value in env.items()), *command]

    def send(self, *arguments, **env):
        return self.as_user("/usr/bin/python3", "../send.py", "--llm_name", "./model", "--tasks", "quiz.csv", *arguments, **env)

    def interrupt_in_a_terminal(self, command):
        """Types Ctrl-C once the job is accepted, and returns the exit code."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        send = subprocess.Popen(docker.command("setsid", "--ctty", *command), stdin=terminal, stdout=terminal, stderr=terminal)
        self.addCleanup(send.kill)
        os.close(terminal)
        shown = b""
        while b"job " not in shown:
            self.assertTrue(select.select([keyboard], [], [], 120)[0], shown)
            shown += os.read(keyboard, 4096)
        os.write(keyboard, b"\x03")
        return send.wait(60)

    def test_reads_and_writes_the_current_folder_and_nothing_else(self):
        done = docker.do(*self.send("--local", "-o", "out", "--system_column", "", "--prompt", "$(id) `id` {question}", "-s"))
        self.assertIn("|quiz", done.stdout)
        samples, = self.work.glob("out/*/samples_*")
        self.assertEqual(samples.stat().st_uid, self.USER)
        self.assertIn("$(id) `id` One?", samples.read_text())
        lost = docker.do(*self.send("--local", "-o", "/tmp/out"), check=False)
        self.assertNotEqual(lost.returncode, 0)
        self.assertIn("Read-only file system", lost.stderr)

    def test_passes_tokens_the_login_and_ctrl_c(self):
        done = docker.do(*self.send(), check=False)
        self.assertEqual(done.returncode, 69)
        self.assertIn("requires a token", done.stderr)
        docker.do(*self.send("--detach", MUSTER_TOKEN=self.researcher))
        docker.do(*self.send("--detach", "--token_file", "../token"))
        shutil.copy(f"{BIN}/muster", self.home / "login")
        docker.do(*self.as_user("../login", "login", "--token_file", "../token"))
        waiting = docker.begin(*self.send("--json"))
        waiting.wait_until(lambda: waiting.printed, "the job is not accepted")
        self.assertEqual(waiting.stop(signal.SIGINT), 130)
        self.assertEqual(waiting.count("detached"), 1)
        self.assertEqual(self.interrupt_in_a_terminal(self.send()), 130)
        self.assertEqual(docker.ask("ps", "-aq", "--filter", "label=com.docker.compose.project=muster").split(), docker.ask("ps", "-aq").split())


if __name__ == "__main__":
    unittest.main()
