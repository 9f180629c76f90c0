# SPDX-License-Identifier: Apache-2.0
"""MIT's KDC on loopback, with all of its files in one folder."""

import os
import pathlib
import socket
import subprocess

from harness.ports import reserve_port
from harness.process import Process
from harness.waiting import wait_until

REALM = "EXAMPLE.TEST"
PROGRAM = pathlib.Path("/usr/sbin/krb5kdc")
CONFIG = """\
[libdefaults]
default_realm = {realm}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
qualify_shortname = ""
udp_preference_limit = 1
clockskew = 300
[realms]
{realm} = {{
  kdc = 127.0.0.1:{port}
  kdc_listen = 127.0.0.1:{port}
  kdc_tcp_listen = 127.0.0.1:{port}
  database_name = {folder}/principals
  key_stash_file = {folder}/stash
  default_principal_flags = +preauth
}}
[logging]
default = FILE:{folder}/kdc.log
"""


class Kdc(Process):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__([str(PROGRAM), "-n"], folder / "kdc.log")
        self._folder = folder
        self._port = reserve_port("127.0.0.1")
        self.config = folder / "krb5.conf"
        self.config.write_text(CONFIG.format(realm=REALM, port=self._port, folder=folder))
        self.environment = {
            "KRB5_CONFIG": str(self.config),
            "KRB5_KDC_PROFILE": str(self.config),
            "KRB5CCNAME": f"FILE:{folder}/tickets",
        }
        self.run("/usr/sbin/kdb5_util", "create", "-s", "-P", "master")

    def start(self) -> None:
        self.spawn()
        address = ("127.0.0.1", self._port)
        wait_until(
            lambda: socket.create_connection(address), self.log_tail, 60, retry_on=(OSError,)
        ).close()

    def run(self, *command: str) -> None:
        subprocess.run(
            command, env={**os.environ, **self.environment}, check=True, stdout=subprocess.DEVNULL
        )

    def admin(self, *words: str) -> None:
        self.run("/usr/sbin/kadmin.local", *words)

    def add(self, principal: str) -> pathlib.Path:
        self.admin("addprinc", "-randkey", principal)
        return self.rotate(principal, principal.partition("/")[0])

    def rotate(self, principal: str, name: str) -> pathlib.Path:
        """Gives it a new key, and appends that to a keytab."""
        keytab = self._folder / f"{name}.keytab"
        self.admin("ktadd", "-k", str(keytab), principal)
        return keytab
