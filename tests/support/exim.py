"""Debian's exim4 as the mail server of a test: STARTTLS, a log-in, and a Maildir."""
import os
import pathlib
import subprocess
import tempfile

from .processes import free_port
from .system_programs import require_program
from .waiting import eventually

CONFIGURATION = r"""
primary_hostname = mail.example.org
domainlist local_domains = example.org
acl_smtp_rcpt = check_rcpt
daemon_smtp_ports = {port} : {tls_port}
tls_on_connect_ports = {tls_port}
local_interfaces = 127.0.0.1
tls_advertise_hosts = *
tls_certificate = {folder}/certificate.pem
tls_privatekey = {folder}/key.pem
auth_advertise_hosts = ${{if eq{{$tls_in_cipher}}{{}}{{}}{{*}}}}
spool_directory = {folder}/spool
log_file_path = {folder}/log-%s
pid_file_path = {folder}/pid
never_users =
keep_environment =
add_environment = PATH=/usr/bin:/bin
begin acl
check_rcpt:
  deny message = log in first
       !authenticated = *
  deny message = no such user here
       local_parts = nobody
  accept domains = +local_domains
  deny message = relay not permitted
begin routers
local:
  driver = accept
  transport = file
begin transports
file:
  driver = appendfile
  directory = {folder}/mailbox
  maildir_format
  envelope_to_add
  user = {user}
  group = {group}
  delivery_date_add
begin retry
* * F,2h,15m
begin authenticators
plain:
  driver = plaintext
  public_name = PLAIN
  server_prompts = :
  server_condition = ${{if and{{{{eq{{$auth2}}{{muster}}}}{{eq{{$auth3}}{{secret}}}}}}}}
  server_set_id = $auth2
"""
PROGRAM = "/usr/sbin/exim4"


class Exim:
    """Readers are at example.org; "nobody" is none. Who sends logs in as "muster", by "secret"."""

    def __init__(self):
        require_program(PROGRAM)
        self.folder = tempfile.mkdtemp(prefix="muster-exim-")
        self.port, self.tls_port = free_port(), free_port()  # The second begins with TLS.
        owner = "Debian-exim" if os.geteuid() == 0 else str(os.geteuid())
        with open(f"{self.folder}/configuration", "w") as file:
            file.write(CONFIGURATION.format(port=self.port, tls_port=self.tls_port, folder=self.folder, user=owner,
                                            group="Debian-exim" if os.geteuid() == 0 else str(os.getegid())))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost",
                        "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1", "-keyout", f"{self.folder}/key.pem",
                        "-out", f"{self.folder}/certificate.pem"], check=True, capture_output=True)
        os.mkdir(f"{self.folder}/spool")
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", "Debian-exim:Debian-exim", self.folder], check=True)
            subprocess.run(["chown", "root:root", f"{self.folder}/configuration"], check=True)
        self.daemon = None
        self.start()

    def start(self):
        self.daemon = subprocess.Popen([PROGRAM, "-C", f"{self.folder}/configuration", "-bdf", "-q1m"],
                                       stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        eventually(lambda: os.path.exists(f"{self.folder}/pid") or self._check(), "exim4 did not start")

    def _check(self):
        if self.daemon.poll() is not None:
            raise AssertionError("exim4 has ended: " + self.daemon.stderr.read().decode())
        return False

    def mails_of(self, reader):
        """The reader's emails with all their headers, oldest first. A Maildir shows an email only when it is complete."""
        files = sorted(pathlib.Path(self.folder).glob("mailbox/new/*"), key=os.path.getmtime)
        mails = [file.read_text(encoding="utf-8") for file in files]
        return [mail for mail in mails if f"Envelope-to: {reader}@example.org\n" in mail]

    def stop(self):
        self.daemon.terminate()
        self.daemon.wait()
        self.daemon.stderr.close()
        if os.path.exists(f"{self.folder}/pid"):
            os.remove(f"{self.folder}/pid")

    def remove(self):
        self.stop()
        subprocess.run(["rm", "-rf", self.folder], check=True)
