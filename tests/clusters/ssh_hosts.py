"""Real OpenSSH servers on the nodes of network.py, and a user's ssh that knows them."""

import os
import shlex
import shutil
from pathlib import Path

from tests.clusters.network import Node
from tests.slurm.cluster import output_of

SERVER_SETTINGS = """\
HostKey {folder}/host_key
AuthorizedKeysFile {folder}/user_key.pub
PidFile none
StrictModes no
UsePAM no
PasswordAuthentication no
KbdInteractiveAuthentication no
AcceptEnv *
"""
# Such a configuration would send a token to a host that accepts it.
USER_SETTINGS = """\
Include {folder}/hosts
Host *
  IdentityFile {folder}/user_key
  IdentityAgent none
  UserKnownHostsFile {folder}/known_hosts
  GlobalKnownHostsFile none
  SendEnv HF_TOKEN
  LogLevel QUIET
  RequestTTY force
"""


class SshHosts:
    """`env` is the user's, whose `ssh` reads this folder's configuration."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        folder.mkdir()
        for key in ("host_key", "user_key"):
            output_of("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(folder / key))
        (folder / "config").write_text(USER_SETTINGS.format(folder=folder))
        program = folder / "ssh"
        program.write_text(f'#!/bin/sh\nexec {shutil.which("ssh")} -F {folder}/config "$@"\n')
        program.chmod(0o755)
        self.env = {"PATH": f"{folder}:{os.environ['PATH']}"}

    def add(self, node: Node, *, server: str = "", user: str = "", is_known: bool = True) -> None:
        """`server` and `user` are further lines for the two configurations."""
        with (self.folder / "hosts").open("a") as hosts:
            hosts.write(f"Host {node.name}\n  HostName {node.address}\n{user}\n")
        if is_known:
            with (self.folder / "known_hosts").open("a") as known:
                known.write(f"{node.address} {(self.folder / 'host_key.pub').read_text()}")
        variables = " ".join(f'"{name}={value}"' for name, value in node.env.items())
        settings = f"{server}\n{SERVER_SETTINGS.format(folder=self.folder)}SetEnv {variables}\n"
        (node.folder / "sshd_config").write_text(settings)
        self.start(node)

    def start(self, node: Node) -> None:
        sshd = shlex.join(["/usr/sbin/sshd", "-D", "-e", "-f", str(node.folder / "sshd_config")])
        node.start("sh", "-c", f"mkdir -p /run/sshd && exec {sshd}").wait_for("Server listening")
