"""Each line of the Join page, pasted into a shell, makes a worker join. Stand-ins replace Docker and systemd."""
# ctest: LABELS needs.browser

import json
import os
import subprocess
import unittest
from pathlib import Path

from tests.support.processes import Process
from tests.support.programs import ROOT
from tests.support.system_programs import NODE, require_browser
from tests.support.test_cases import PagesTest

PASSWORD = "correct Horse 7 staple"
# It prints its options, and runs the image's entry point with the variables of -e.
DOCKER = """#!/bin/sh
printf '%s ' docker "$@" >&2
echo >&2
while :; do
  case $1 in
    -e) export "$2"; shift ;;
    muster-worker*) shift; exec muster "$@" --status_port 0 ;;
  esac
  shift
done
"""


class JoinLines(PagesTest):
    def paste(self, line, name, *launcher):
        folders = [self.path("tools"), os.path.dirname(self.program), os.environ["PATH"]]
        env = {"PATH": os.pathsep.join(folders), "MUSTER_TOKEN": "", "MUSTER_SERVER": ""}
        env |= dict.fromkeys(("XDG_STATE_HOME", "XDG_CONFIG_HOME"), self.path(name))
        # Bash replaces itself with a single command, so stopping this process stops the worker.
        self.daemons.append(Process([*launcher, "bash", "-c", line], env=self.environment | env))
        return self.daemons[-1]

    def test_every_line_joins(self):
        require_browser()
        self.server = self.start("server")
        self.server.wait_for("serving on")
        self.open_website("--address", f"127.0.0.1:{self.port}")
        words = ("user", "create", "Len", "--email", "len@example.org", "--role", "lender", "--password_stdin")
        database = os.path.join(self.server.state, "server.db")
        self.assert_fails(self.muster(*words, "--database", database, typed=PASSWORD), 0)
        command = [NODE, "test/join_lines.ts", f"http://{self.address_of_pages}", "Len", PASSWORD]
        done = subprocess.run(command, cwd=ROOT / "site", capture_output=True, text=True, check=False)
        self.assert_fails(done, 0)
        lines = json.loads(done.stdout)
        for tool, script in (("docker", DOCKER), ("systemctl", "#!/bin/sh\n"), ("loginctl", "#!/bin/sh\n")):
            os.chmod(self.write(f"tools/{tool}", script), 0o755)

        workers = {name: self.paste(lines[name], name) for name in ("docker", "docker_gpus", "gpus")}
        for worker in workers.values():
            worker.wait_for("connected to")
        self.assertEqual(workers["docker"].count("^docker run .*-e TZ=Europe/Berlin muster-worker:.*--device cpu"), 1)
        self.assertEqual(workers["docker"].count("--gpus"), 0)
        self.assertEqual(workers["docker_gpus"].count("^docker run .*--gpus=all .*muster-worker-llama:"), 1)
        self.assertNotIn("--device", lines["docker_gpus"] + lines["gpus"])

        # As root, the command would install a service of this machine.
        as_user = ["unshare", "--user", "--map-user=1000"] if os.geteuid() == 0 else []
        if subprocess.run([*as_user, "true"], check=False).returncode != 0:
            self.skipTest("no namespace can be made here")
        self.assertEqual(self.paste(lines["systemd"], "systemd", *as_user).wait(), 0)
        unit = Path(self.path("systemd/systemd/user/muster-worker.service")).read_text().splitlines()
        settings = dict(line.split("=", 1) for line in unit if "=" in line)
        start = f"set -a; . {settings['EnvironmentFile']}; exec {settings['ExecStart']}"
        self.paste(start, "systemd").wait_for("connected to")
        self.assertEqual([machine["owner"] for machine in self.json_lines("status")[0]["machines"]], ["Len"] * 4)


if __name__ == "__main__":
    unittest.main()
