"""The Debian package's services and `muster service install` under a real systemd. Each machine is a container."""

import glob
import json
import os
import shutil
import tempfile
import unittest
from pathlib import Path

from tests.containers.docker import TREE, Docker
from tests.support.programs import MODELS, NEOX
from tests.support.waiting import eventually

IMAGE = "muster-systemd"
# The containers reach no package archive, so the image has all that the package depends on or recommends.
# systemd mounts the cgroups again, and its cgroup namespace limits them to the container's own.
DOCKERFILE = """
FROM debian:bookworm-slim
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends systemd dbus sudo tzdata bubblewrap > /dev/null
STOPSIGNAL SIGRTMIN+3
ENV container=docker
CMD ["sh", "-c", "umount -R /sys/fs/cgroup && mount --make-rshared / && exec /lib/systemd/systemd"]
"""
RUN_FLAGS = ("--cap-add=SYS_ADMIN", "--cgroupns=private", "--security-opt=apparmor=unconfined", "--tmpfs=/run")
docker = Docker()


def setUpModule():
    unittest.addModuleCleanup(docker.close)
    with docker.for_building(), tempfile.TemporaryDirectory() as folder:
        Path(folder, "Dockerfile").write_text(DOCKERFILE)
        docker.do("docker", "build", "--network=host", "-t", IMAGE, ".", cwd=folder)
    docker.start()


def documented(page, beginning):
    """The block of commands in the page that has a line with this beginning."""
    blocks = Path(TREE, "docs", page).read_text().split("\n\n")
    (block,) = (block for block in blocks if f"\n    {beginning}" in "\n" + block)
    return block


class Machine:
    def __init__(self, test, name, packages):
        self.name = name
        mounts = (f"--volume={packages}:/work/dist:ro", f"--volume={MODELS}:/models:ro", "--workdir=/work")
        docker.do("docker", "run", "-d", "--name", name, *RUN_FLAGS, *mounts, IMAGE)
        test.addCleanup(docker.do, "docker", "rm", "-fv", name)
        self.wait_for_boot()
        self.shell("apt install -y ./dist/muster_*.deb")
        self.address = docker.state(name, ".NetworkSettings.IPAddress")

    def shell(self, script, check=True):
        return docker.do("docker", "exec", self.name, "bash", "-ec", script, check=check).stdout.strip()

    def wait_for_boot(self):
        def has_booted():
            return self.shell("systemctl is-system-running", check=False) in ("running", "degraded")

        eventually(has_booted, f"{self.name} did not boot")

    def reboot(self):
        docker.ask("restart", "-t", "100", self.name)
        self.wait_for_boot()

    def main_process(self, unit):
        return self.shell(f"systemctl show --value --property MainPID {unit}")


class Services(unittest.TestCase):
    def setUp(self):
        self.packages = self.enterContext(tempfile.TemporaryDirectory())
        os.chmod(self.packages, 0o755)
        shutil.copy(max(glob.glob(f"{TREE}/dist/muster_*.deb"), key=os.path.getmtime), self.packages)
        self.pool = Machine(self, "pool", self.packages)
        self.pool.shell(documented("start/install.md", "sudo systemctl enable --now muster\n").rpartition("\n")[0])
        eventually(self.workers, "the pool's own worker did not join")
        self.own = set(self.workers())
        self.token = self.muster("token create --owner lab")
        self.lender = Machine(self, "lender", self.packages)

    def muster(self, words, check=True):
        return self.pool.shell(f"sudo -u muster muster {words}", check=check)

    def workers(self):
        machines = json.loads(self.muster("status --json", check=False) or "{}").get("machines", [])
        return {one["machine"]: one["state"] for one in machines if one["state"] != "coordinator"}

    def wait_for_lender(self):
        eventually(lambda: set(self.workers()) > self.own, "the lent machine is not in the pool")
        (lent,) = set(self.workers()) - self.own
        return lent

    def test_the_packages_services_work_and_survive_restore_upgrade_and_reboot(self):
        settings = f's/^#ip = .*/ip = "{self.pool.address}"/; s/^#token_file/token_file/'
        self.lender.shell(f"sed -i '{settings}' /etc/muster/worker.toml")
        self.lender.shell(documented("start/install.md", "echo muster_...").replace("muster_...", self.token))
        lent = self.wait_for_lender()

        table = self.muster(f"run --llm_name /models/{os.path.basename(NEOX)} --tasks tinyMMLU --limit 4")
        self.assertRegex(table, r"tinyMMLU.*\| +2\|")

        self.lender.shell(f"sudo -u muster muster machine pause --ip {self.pool.address}")
        self.assertIn("paused", self.muster("machine ls"))
        self.lender.shell(f"sudo -u muster muster machine resume --ip {self.pool.address}")
        self.assertNotIn("paused", self.muster("machine ls"))

        self.muster("backup /var/lib/muster/pool.backup")
        self.pool.shell("mv /var/lib/muster/pool.backup .")
        self.pool.shell("test -f /var/lib/muster/.local/state/muster/server/server.db")
        self.pool.shell(documented("pools/backup.md", "sudo systemctl stop muster"))
        self.assertEqual(self.wait_for_lender(), lent)

        before = self.pool.main_process("muster")
        self.pool.shell("apt install -y --reinstall ./dist/muster_*.deb")
        eventually(lambda: self.pool.main_process("muster") not in (before, "0"), "the pool did not restart")
        self.assertEqual(self.wait_for_lender(), lent)

        self.lender.reboot()
        self.pool.reboot()
        self.assertEqual(self.wait_for_lender(), lent)
        self.assertIn("done", self.muster("jobs"))

        self.lender.shell("apt remove -y muster && test -d /var/lib/muster/.local/state/muster/worker")
        eventually(lambda: lent not in self.workers(), "the removed package's worker still runs")

    def test_an_installed_service_returns_after_a_reboot_until_it_is_removed(self):
        self.lender.shell(f"MUSTER_TOKEN={self.token} muster service install worker -- --ip {self.pool.address}")
        lent = self.wait_for_lender()
        self.lender.reboot()
        eventually(lambda: self.lender.main_process("muster-worker") != "0", "the service did not start at boot")
        self.assertEqual(self.wait_for_lender(), lent)
        self.lender.shell("muster service remove worker")
        eventually(lambda: lent not in self.workers(), "the removed service's worker still runs")
        self.lender.reboot()
        self.assertEqual(self.lender.main_process("muster-worker"), "0")


if __name__ == "__main__":
    unittest.main()
