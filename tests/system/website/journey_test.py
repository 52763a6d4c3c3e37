"""A researcher's way through a pool in a real browser, at both widths: registering, the mail, a machine of his own, a run that is
watched, an item with its votes, the leaderboard, a comparison, and out (site/test/journey.ts)."""
# ctest: LABELS needs.browser
# ctest: RESOURCE_LOCK interfaces
import email
import json
import os
import re
import shlex
import subprocess
import unittest

from tests.support.mail_server import MailServer
from tests.support.processes import Process
from tests.support.programs import NEOX, ROOT
from tests.support.system_programs import NODE, require_browser
from tests.support.test_cases import HubPoolTest, PagesTest
from tests.support.waiting import eventually


class Journey(HubPoolTest, PagesTest):
    def setUp(self):
        require_browser()
        super().setUp()
        self.smtp = MailServer()
        self.addCleanup(self.smtp.stop)
        self.start_hub_pool()
        self.open_website("--address", f"127.0.0.1:{self.port}")
        self.start("mailer", "--smtp", f"smtp://127.0.0.1:{self.smtp.port}", "--from", "muster@pool.example",
                   "--url", f"http://{self.address_of_pages}", "--database", os.path.join(self.server.state, "server.db"))

    def link_for(self, address):
        """What the mail to this address asks to be opened."""
        def link():
            for text in list(self.smtp.mails):
                mail = email.message_from_string(text)
                if address not in mail["To"]:
                    continue
                if found := re.search(r"http://\S+/verify\S+", mail.get_payload()[0].get_payload(decode=True).decode()):
                    return found[0]
            return None
        return eventually(link, f"no mail for {address}")

    def lend(self, command):
        token, program, *words = shlex.split(command)
        self.assertEqual((token.split("=")[0], program), ("MUSTER_TOKEN", "muster"))
        self.daemons.append(Process([self.program, *words, "--threads", "1", "--state_dir", self.path(f"lent-{len(self.daemons)}")],
                                    env={**self.environment, **self.env, "MUSTER_TOKEN": token.split("=")[1]}))
        return "done"

    def go(self, width, name, limit, other):
        acts = {"link": self.link_for, "machine": self.lend}
        command = [NODE, "test/journey.ts", f"http://{self.address_of_pages}", str(width), name, "lab/tiny", limit, other]
        with subprocess.Popen(command, cwd=os.path.join(ROOT, "site"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as browser:
            for line in browser.stdout:
                said = json.loads(line)
                if "wants" not in said:
                    break
                browser.stdin.write(acts[said["wants"]](said["what"]) + "\n")
                browser.stdin.flush()
        self.assertIn("seen", said, said)
        return said["seen"]

    def test_from_registering_to_signing_out(self):
        for width, name, limit in ((1280, "Ada", "all"), (390, "Bob", "20")):
            flags = [] if limit == "all" else ["--limit", limit]
            before = self.run_job("--tasks", "tinyHellaswag", *flags, model=NEOX)[-1]["results"]
            seen = self.go(width, name, limit, f"{before['muster']['job']}.{before['muster']['run']}")
            # The weights are the same, and so are the numbers, to the last digit that is shown.
            values = {metric: value for metric, value in before["results"]["tinyHellaswag"].items() if metric.endswith(",none")}
            self.assertIn("acc,none", values)
            for metric, value in values.items():
                if "_stderr" not in metric:
                    self.assertIn(f"{value:.4f}", seen["scores"], metric)
            self.assertIn("2 of 2 agree", seen["votes"])
            self.assertIn("lab/tiny", seen["board"])
            self.assertRegex(seen["comparison"], rf"\b{100 if limit == 'all' else limit} items")


if __name__ == "__main__":
    unittest.main()
