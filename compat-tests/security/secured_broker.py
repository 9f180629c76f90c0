# SPDX-License-Identifier: Apache-2.0
"""A broker with certificates and users, which may be Gneiss or Kafka: the settings are the same."""

import os
import pathlib
import shlex
import shutil
import ssl
import tempfile
import time

from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialUpsertion,
)

from harness import certificates
from harness.broker_process import BrokerProcess

DEADLINE = 60
MODULES = "org.apache.kafka.common.security"
USER = "alice"
PASSWORDS = {"PLAIN": "wonder", "SCRAM-SHA-256": "land", "SCRAM-SHA-512": "glass"}
LOGIN_MODULES = {
    "plain": f'plain.PlainLoginModule required user_{USER}="{PASSWORDS["PLAIN"]}"',
    "scram-sha-256": "scram.ScramLoginModule required",
    "scram-sha-512": "scram.ScramLoginModule required",
    "oauthbearer": "oauthbearer.OAuthBearerLoginModule required",
}
# Listeners by their protocols. The last two have certificates that clients should not take.
PROTOCOLS = {
    "PLAINTEXT": "PLAINTEXT",
    "SSL": "SSL",
    "SASL_SSL": "SASL_SSL",
    "EXPIRED": "SSL",
    "UNKNOWN": "SSL",
}


class SecuredBroker:
    """Its files lie in `folder`; `authority` vouches for it, `other` for nobody that it knows."""

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=os.environ["COMPAT_WORK_DIR"]))
        self.authority = certificates.Authority(self.folder)
        self.other = certificates.Authority(self.folder, "other")
        self.issuer = certificates.TokenIssuer(self.folder)
        # Kafka reads no other keys of tokens than these.
        keys = f"file://{self.issuer.keys}"
        allowed = f"KAFKA_OPTS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={keys}"
        settings = {
            "listener.security.protocol.map": ",".join(
                f"{name}:{protocol}"
                for name, protocol in {"CONTROLLER": "PLAINTEXT", **PROTOCOLS}.items()
            ),
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            "sasl.oauthbearer.jwks.endpoint.url": keys,
            "sasl.oauthbearer.expected.audience": "kafka",
            "sasl.oauthbearer.expected.issuer": "home",
            "listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class": (
                f"{MODULES}.oauthbearer.OAuthBearerValidatorCallbackHandler"
            ),
            **{
                f"listener.name.sasl_ssl.{mechanism}.sasl.jaas.config": f"{MODULES}.{module};"
                for mechanism, module in LOGIN_MODULES.items()
            },
            **self._certificate_settings(),
        }
        command = ["env", allowed, *shlex.split(os.environ["COMPAT_BROKER"])]
        command += [f"--set={name}={value}" for name, value in settings.items()]
        log = self.folder / "broker.log"
        self._process = BrokerProcess(command, self.folder / "data", log, PROTOCOLS)
        self._process.start()
        self._admin = AdminClient({"bootstrap.servers": self.address("PLAINTEXT"), "log_level": 0})
        self._make_users()

    def address(self, listener):
        return f"127.0.0.1:{self._process.ports[listener]}"

    def close(self):
        self._process.stop()
        shutil.rmtree(self.folder)

    def show_certificate(self, pem):
        """Has the listener SSL show this one from now on."""
        entry = ConfigEntry(
            "listener.name.ssl.ssl.keystore.location",
            str(pem),
            incremental_operation=AlterConfigOpType.SET,
        )
        broker = ConfigResource(ConfigResource.Type.BROKER, "1", incremental_configs=[entry])
        for done in self._admin.incremental_alter_configs([broker]).values():
            done.result(DEADLINE)
        # Kafka answers before it is in force.
        host, port = self.address("SSL").split(":")
        deadline = time.monotonic() + DEADLINE
        while ssl.get_server_certificate((host, int(port))).strip() not in pem.read_text():
            if time.monotonic() > deadline:
                raise TimeoutError(f"the broker does not show {pem}")

    def _certificate_settings(self):
        stores = {
            "": self.authority.issue("broker", "/CN=broker"),
            "listener.name.expired.": self.authority.issue("old", "/CN=broker", days=-1),
            "listener.name.unknown.": self.other.issue("unknown", "/CN=broker"),
        }
        return {
            "ssl.keystore.type": "PEM",
            **{f"{prefix}ssl.keystore.location": store for prefix, store in stores.items()},
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.authority.certificate,
            "listener.name.ssl.ssl.client.auth": "required",
        }

    def _make_users(self):
        mechanisms = {
            "SCRAM-SHA-256": ScramMechanism.SCRAM_SHA_256,
            "SCRAM-SHA-512": ScramMechanism.SCRAM_SHA_512,
        }
        users = [
            UserScramCredentialUpsertion(
                USER, ScramCredentialInfo(mechanism, 4096), PASSWORDS[name].encode()
            )
            for name, mechanism in mechanisms.items()
        ]
        for user in users:  # one change of a user in a request
            for done in self._admin.alter_user_scram_credentials([user]).values():
                done.result(DEADLINE)
