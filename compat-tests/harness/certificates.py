# SPDX-License-Identifier: Apache-2.0
"""An authority of a test, and certificates that it vouches for. All files lie in one folder."""

import base64
import json
import os
import pathlib
import subprocess
from collections.abc import Sequence

PASSWORD = "store-secret"


def openssl(*arguments: str, data: bytes = b"") -> bytes:
    return subprocess.run(
        ["openssl", *arguments], input=data, check=True, capture_output=True
    ).stdout


def validity(days: int) -> list[str]:
    """OpenSSL 3.4 has replaced a negative number of days by dates."""
    version = tuple(map(int, openssl("version").split()[1].split(b".")[:2]))
    if days < 0 and version >= (3, 4):
        return ["-not_before", "20200101000000Z", "-not_after", "20200102000000Z"]
    return ["-days", str(days)]


def keytool(command: str, store: pathlib.Path, *arguments: str) -> None:
    common = ["-keystore", str(store), "-storepass", PASSWORD, "-noprompt"]
    environment = os.environ | {"LC_ALL": "C.UTF-8"}
    subprocess.run(
        ["keytool", command, *common, *arguments], env=environment, check=True, capture_output=True
    )


class Authority:
    """`ca.pem`, and NAME.pem with key and certificate for each NAME that was asked for."""

    def __init__(
        self, folder: pathlib.Path, name: str = "ca", parent: Authority | None = None
    ) -> None:
        self.folder = folder
        self.name = name
        self.certificate = folder / f"{name}.pem"
        signer = (
            ["-CA", parent.certificate, "-CAkey", folder / f"{parent.name}.key"] if parent else []
        )
        openssl(
            "req",
            "-x509",
            *map(str, signer),
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-days",
            "2",
            "-subj",
            f"/CN={name}",
            "-addext",
            "keyUsage=keyCertSign,cRLSign,digitalSignature",  # Python 3.13 demands it
            "-keyout",
            str(folder / f"{name}.key"),
            "-out",
            str(self.certificate),
        )

    def issue(
        self, name: str, subject: str, days: int = 1, alt_names: Sequence[str] = ()
    ) -> pathlib.Path:
        """For 127.0.0.1, so that clients accept it of a broker there; -1 days: expired."""
        key, request = self.folder / f"{name}.key", self.folder / f"{name}.csr"
        signed, extensions = self.folder / f"{name}.crt", self.folder / f"{name}.ext"
        names = ",".join(["IP:127.0.0.1", "DNS:localhost", *alt_names])
        extensions.write_text(f"subjectAltName={names}\n")
        openssl(
            "req",
            "-new",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:P-256",
            "-nodes",
            "-subj",
            subject,
            "-keyout",
            str(key),
            "-out",
            str(request),
        )
        openssl(
            "x509",
            "-req",
            "-in",
            str(request),
            "-CA",
            str(self.certificate),
            "-CAkey",
            str(self.folder / f"{self.name}.key"),
            "-CAcreateserial",
            *validity(days),
            "-extfile",
            str(extensions),
            "-out",
            str(signed),
        )
        both = self.folder / f"{name}.pem"
        both.write_text(key.read_text() + signed.read_text())
        return both


def as_pkcs12(pem: pathlib.Path) -> pathlib.Path:
    """The same key and certificate as Java has them."""
    store = pem.with_suffix(".p12")
    openssl(
        "pkcs12",
        "-export",
        "-in",
        str(pem),
        "-name",
        "broker",
        "-out",
        str(store),
        "-passout",
        f"pass:{PASSWORD}",
    )
    return store


def as_jks(store: pathlib.Path) -> pathlib.Path:
    """In the old format of Java."""
    jks = store.with_suffix(".jks")
    jks.unlink(missing_ok=True)
    subprocess.run(
        [
            "keytool",
            "-importkeystore",
            "-srckeystore",
            str(store),
            "-srcstoretype",
            "PKCS12",
            "-srcstorepass",
            PASSWORD,
            "-destkeystore",
            str(jks),
            "-deststoretype",
            "JKS",
            "-deststorepass",
            PASSWORD,
            "-noprompt",
        ],
        check=True,
        capture_output=True,
    )
    return jks


class TokenIssuer:
    """Signs tokens (JWT) by RS256. `keys` is the file by which a broker checks them."""

    def __init__(self, folder: pathlib.Path) -> None:
        self._key = folder / "issuer.key"
        openssl("genrsa", "-out", str(self._key), "2048")
        shown = subprocess.run(
            ["openssl", "rsa", "-in", str(self._key), "-noout", "-modulus"],
            check=True,
            capture_output=True,
            text=True,
        ).stdout
        modulus = base64url(bytes.fromhex(shown.strip().partition("=")[2]))
        self.keys = folder / "keys.json"
        self.keys.write_text(
            json.dumps({"keys": [{"kty": "RSA", "kid": "one", "e": "AQAB", "n": modulus}]})
        )

    def token(self, **claims: object) -> str:
        parts = [{"alg": "RS256", "kid": "one"}, claims]
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        signed = subprocess.run(
            ["openssl", "dgst", "-sha256", "-sign", str(self._key)],
            input=text.encode(),
            check=True,
            capture_output=True,
        )
        return f"{text}.{base64url(signed.stdout)}"


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
