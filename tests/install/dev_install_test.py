"""What ./dev install decides before it builds, and how ./dev stops. packages_test.py installs the real wheel."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.support.programs import ROOT


class DevTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.prefix = self.folder / "a prefix"
        self.env = os.environ | {"PATH": f"{self.folder}:{os.environ['PATH']}", "MUSTER_PREFIX": str(self.prefix)}

    def stand_in(self, program, script):
        (self.folder / program).write_text(f"#!/bin/sh\n{script}\n")
        (self.folder / program).chmod(0o755)

    def call(self, *command, code=0):
        done = subprocess.run(command, cwd=ROOT, env=self.env, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr + done.stdout

    def plan(self, *flags, code=0):
        return self.call("./dev", "-n", "install", *flags, code=code)


class Install(DevTest):
    def on_machine(self, machine):
        self.stand_in("uname", f'[ "$1" = -m ] && echo {machine} || exec {shutil.which("uname")} "$@"')

    def test_refuses_an_engine_that_would_replace_a_working_pytorch(self):
        self.on_machine("x86_64")
        (self.prefix / "share/muster").mkdir(parents=True)
        (self.prefix / "share/muster/env.extras").write_text("transformers\n")
        for card in ("550.54.14, 8.9", "580.65.06, 7.0", "470.82.01, 8.0"):
            self.stand_in("nvidia-smi", f"echo '{card}'")
            self.assertRegex(self.plan("--extras", "lm-eval,vllm", code=1), r"^dev: vLLM needs NVIDIA driver 580.*\n$")
        self.stand_in("nvidia-smi", 'case "$*" in *compute_cap*) exit 2 ;; esac; echo 470.82.01')
        self.plan("--extras", "vllm", code=1)
        self.stand_in("nvidia-smi", "echo '550.54.14, 8.9'")
        self.assertIn(".whl[transformers] torch<2.11\n", self.plan(), "the environment is made again")
        for cards in ("580.65.06, 8.9", "No devices were found"):
            self.stand_in("nvidia-smi", f"echo '{cards}'")
            self.assertIn(".whl[transformers,vllm]\n", self.plan("--extras", "vllm"))

    def test_promises_no_gpu_on_arm_with_an_older_driver(self):
        self.on_machine("aarch64")
        self.stand_in("nvidia-smi", "echo '550.54.14, 9.0'")
        self.assertIn("PyPI has no engine for this GPU", self.plan())
        self.assertIn("will use the CPU", self.plan("--extras", "transformers"))

    def test_adds_the_engines_that_the_driver_can_run(self):
        self.on_machine("x86_64")
        for cards, wanted in {
            "No devices were found": "[lm-eval,serve]",
            "580.65.06, 6.1": "[lm-eval,serve]",
            "550.54.14, 8.9": "[lm-eval,serve,transformers] torch<2.11",
            "580.65.06, 12.0\n580.65.06, 6.1": "[lm-eval,serve,transformers,vllm]",
        }.items():
            self.stand_in("nvidia-smi", f"echo '{cards}'")
            plan = self.plan()
            self.assertIn(f".whl{wanted}\n", plan)
            self.assertEqual("will download" in plan, "transformers" in wanted, cards)
        self.assertNotIn(".whl[", self.plan("--extras", "none"))
        self.plan("--extras", "torch", code=2)

    def test_keeps_the_extras_of_an_earlier_installation(self):
        (self.prefix / "share/muster").mkdir(parents=True)
        (self.prefix / "share/muster/env.extras").write_text("xlsx\n")
        self.assertIn(".whl[xlsx]\n", self.plan())
        self.assertIn(".whl[serve,xlsx]\n", self.plan("--extras=serve"))

    def test_never_replaces_another_program(self):
        (self.prefix / "bin").mkdir(parents=True)
        (self.prefix / "bin/muster").symlink_to("elsewhere")
        self.assertRegex(self.plan(code=1), r"^dev: .* did not make it.*\n$")


class Packages(DevTest):
    def steps(self, script):
        sources = "set -e; DRY=; source tools/dev/lib/steps.sh; source tools/dev/lib/packages.sh"
        return self.call("bash", "-c", f"{sources}; {script}", code=1)

    def test_a_step_names_what_is_missing(self):
        self.assertIn("GB of disk space", self.steps("require_space 999999999 ."))
        self.assertRegex(self.steps("from_registry PyPI sh -c 'echo no route; false'"), "no route\n.*PyPI.*network")
        self.assertIn("disk is full", self.steps("from_registry PyPI sh -c 'echo No space left; false'"))
        self.stand_in("id", "echo 1000")
        self.stand_in("sudo", "exit 1")
        self.assertIn("this needs sudo", self.steps("install_debian_packages no-such-package"))

    def test_a_package_script_enables_and_starts_nothing(self):
        self.env["PATH"] = f"{ROOT}/tools/dev/lib/no_services:{self.env['PATH']}"
        for command, passed_on in {
            "deb-systemd-helper enable a.service": "update-state a.service\n",
            "deb-systemd-helper --quiet was-enabled a.service": "--quiet was-enabled a.service\n",
            "update-rc.d a defaults": "a defaults-disabled\n",
            "invoke-rc.d a start": "",
            "deb-systemd-invoke start a.service": "",
        }.items():
            self.stand_in(command.split()[0], 'echo "$@"')
            self.assertEqual(self.call(*command.split()), passed_on)


if __name__ == "__main__":
    unittest.main()
