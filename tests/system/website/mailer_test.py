"""Mails of a pool of real processes: through Debian's exim4, and through a mail server that refuses, stalls and drops."""
# ctest: LABELS needs.exim
import email
import json
import os
import re
import socket
import unittest

from tests.support.exim import Exim
from tests.support.mail_server import MailServer
from tests.support.programs import NEOX
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

PASSWORD = "correct Horse 7 staple\n"


class Mailer(PoolTest):
    def make_person(self, name, role):
        done = self.muster("user", "create", name, "--email", f"{name.lower()}@example.org", "--role", role, "--password_stdin",
                           "--database", self.database, typed=PASSWORD)
        self.assertEqual(done.returncode, 0, done.stderr)

    def begin(self):
        self.server = self.start("server")
        self.server.wait_for("serving on")
        self.database = os.path.join(self.server.state, "server.db")
        # The server alerts operators when its disk is nearly full. These tests count emails, so they must not depend on the host's disk.
        self.sql("CREATE TRIGGER no_disk_alert BEFORE INSERT ON outbox WHEN NEW.message_id LIKE 'operator_attention.disk.%' "
                 "BEGIN SELECT RAISE(IGNORE); END")
        self.sql("DELETE FROM outbox WHERE message_id LIKE 'operator_attention.disk.%'")

    def mail_by(self, url, *more, **settings):
        mailer = self.start("mailer", "--smtp", url, "--from", "muster@pool.example", "--url", "https://pool.example/",
                            "--database", self.database, *more, **settings)
        mailer.wait_for("sending the emails of pool.example through")
        return mailer

    def operator(self):
        """Whoever operates the pool: the mails that he gets are those of a coordinator that connects."""
        self.begin()
        self.make_person("Ada", "operator")
        self.start("coordinator").wait_for("machine")

    def test_what_happens_is_told(self):
        exim = Exim()
        self.addCleanup(exim.remove)
        self.operator()
        self.make_person("Bob", "researcher")
        mailer = self.mail_by(f"smtp://muster@localhost:{exim.port}", "--smtp_ca", f"{exim.folder}/certificate.pem",
                              env={"MUSTER_SMTP_PASSWORD": "secret"})
        mail = email.message_from_string(eventually(lambda: exim.mails_of("ada"), "the operator is told nothing")[0])
        self.assertRegex(mail["Subject"], r"^Coordinator [0-9a-f]{8} connected to pool.example$")
        self.assertEqual(mail["Auto-Submitted"], "auto-generated")
        self.assertEqual(mail["List-Unsubscribe-Post"], "List-Unsubscribe=One-Click")
        self.assertRegex(mail["Message-ID"], r"^<coordinator_connected\.[^@]+@pool.example>$")
        self.assertEqual([part.get_content_type() for part in mail.walk()],
                         ["multipart/alternative", "text/plain", "text/html"])
        self.assertIn("https://pool.example/machines/", mail.get_payload()[0].get_payload(decode=True).decode())

        for _ in range(2):
            self.start("worker").wait_for("machine")
        token = json.loads(self.muster("token", "create", "--role", "researcher", "--owner", "Bob", "--json").stdout)["word"]
        done = self.muster("run", "--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "3", "--name", "first-try",
                           env={"MUSTER_TOKEN": token})
        self.assertEqual(done.returncode, 0, done.stderr)
        mail = email.message_from_string(eventually(lambda: exim.mails_of("bob"), "nobody tells him of his run")[0])
        text = mail.get_payload()[0].get_payload(decode=True).decode()
        score = f"{100 * float(re.search(r'[|]acc_norm.*?[|]([0-9.]+)[|]', done.stdout)[1]):.1f}%"
        self.assertIn(["tinyHellaswag", score, "acc_norm (raw)", "3"], [re.split("  +", line.strip()) for line in text.splitlines()])
        self.assertRegex(" ".join(mail["Subject"].split()), rf"first-try .* on tinyHellaswag, acc_norm \(raw\) {score}$")
        self.assertEqual(mailer.stop(), 0)

    def test_nothing_is_sent_until_the_certificate_is_trusted(self):
        exim = Exim()
        self.addCleanup(exim.remove)
        self.operator()
        login = {"env": {"MUSTER_SMTP_PASSWORD": "secret"}}
        for url in (f"smtp://muster@localhost:{exim.port}", f"smtps://muster@localhost:{exim.tls_port}"):
            mailer = self.mail_by(url, **login)
            mailer.wait_for("was not sent: .*certificate")
            self.assertEqual((mailer.stop(), exim.mails_of("ada")), (0, []))
            self.sql("UPDATE outbox SET next_ms = 0")
        self.mail_by(url, "--smtp_ca", f"{exim.folder}/certificate.pem", **login)
        mail, = eventually(lambda: exim.mails_of("ada"), "nothing is sent over TLS")
        self.assertRegex(email.message_from_string(mail)["Received"], r"with esmtpsa\s+\(TLS")

    def test_a_server_that_refuses_stalls_and_drops(self):
        smtp = MailServer("drop")
        self.addCleanup(smtp.stop)
        self.operator()
        mailer = self.mail_by(f"smtp://127.0.0.1:{smtp.port}")
        mailer.wait_for("was not sent")
        eventually(lambda: len(smtp.mails) == 1, "it was not even begun")
        smtp.way = "accept"
        eventually(lambda: self.sql("SELECT 1 FROM outbox WHERE state = 'due' AND error <> ''"), "the failure is not stored")
        self.sql("UPDATE outbox SET next_ms = 0 WHERE state = 'due'")
        eventually(lambda: len(smtp.mails) == 2, "it is not sent again")
        ids = [email.message_from_string(text)["Message-ID"] for text in smtp.mails]
        self.assertEqual(ids[0], ids[1])
        eventually(lambda: self.sql("SELECT COUNT(*) FROM outbox WHERE state = 'due'") == [(0,)], "it stays due")

        smtp.way = "refuse"
        self.sql("INSERT INTO outbox SELECT 'changed.x', 'changed', 'address:eve@example.org', '{}', '', 'due', 0, 0, 0, created_ms, "
                 "0, '', 'x' FROM outbox LIMIT 1")
        eventually(lambda: self.sql("SELECT DISTINCT error FROM outbox WHERE state = 'dead'") == [("550 5.1.1 no such user here",)],
                   "what nobody takes is tried for ever")
        smtp.way = "stall"
        eventually(lambda: self.sql("SELECT COUNT(*) FROM outbox WHERE kind = 'operator_attention'") != [(0,)],
                   "operators are not told")
        self.assertEqual(mailer.stop(), 0, "it waits for a server that is silent")

    def test_a_mail_server_that_is_away(self):
        smtp = MailServer()
        port = smtp.port
        smtp.stop()
        self.operator()
        mailer = self.mail_by(f"smtp://127.0.0.1:{port}")
        mailer.wait_for("was not sent")
        self.assertEqual(self.sql("SELECT DISTINCT attempts FROM outbox WHERE state = 'due'"), [(0,)])
        self.assertEqual(mailer.stop(), 0)

    def test_a_relay_refusal_keeps_the_emails(self):
        smtp = MailServer("relay")
        self.addCleanup(smtp.stop)
        self.operator()
        mailer = self.mail_by(f"smtp://127.0.0.1:{smtp.port}/")
        mailer.wait_for("was not sent: 554 5.7.1")
        eventually(lambda: self.sql("SELECT DISTINCT state, attempts FROM outbox WHERE error <> ''") == [("due", 0)],
                   "the refusal counts against the email")
        smtp.way = "accept"
        eventually(lambda: smtp.mails, "the email is not sent once the server relays")
        self.assertEqual(set(smtp.greetings), {"EHLO POOL.EXAMPLE"})

    def test_a_port_that_expects_tls_at_once(self):
        listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(listener.close)
        listener.settimeout(60)
        self.operator()
        mailer = self.mail_by(f"smtp://127.0.0.1:{listener.getsockname()[1]}")
        listener.accept()[0].close()  # As a TLS server does when no handshake begins.
        mailer.wait_for("was not sent: .*use smtps://")

    def test_flags_that_cannot_be(self):
        self.begin()
        for flags in (["--smtp", "http://x", "--from", "a@b.example", "--url", "https://x"],
                      ["--smtp", "smtp://x", "--from", "a@b.example", "--url", "x"], ["--smtp", "smtp://x"],
                      ["--smtp", "smtp://x", "--from", "a@b.example", "--url", "https://x/muster/"],
                      ["--smtp", "smpt://a:Kettle@x"],
                      ["--smtp", "smtp://a:Kettle@x", "--from", "a@b.example", "--url", "https://x"]):
            done = self.muster("mailer", *flags)
            self.assertEqual(done.returncode, 2)
            self.assertNotIn("Kettle", done.stdout + done.stderr)

    def sql(self, statement):
        import sqlite3
        connection = sqlite3.connect(self.database, timeout=30)
        with connection:
            rows = connection.execute(statement).fetchall()
        connection.close()
        return rows


if __name__ == "__main__":
    unittest.main()
