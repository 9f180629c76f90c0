# SPDX-License-Identifier: Apache-2.0
"""The image under test: COMPAT_IMAGE, or that of the Dockerfile with the programs of this build."""

import functools
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import docker
from docker.models.containers import Container

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROGRAMS = ("gneiss", "gneiss-tools", "gneiss-ldb", "gneiss-sst-dump")
FROM_BUILD = "COPY --from=build /src/build/"
# Some modules read the tag as the version of Confluent's image, and ask for a new one.
TAG = "8.0.0"
START_ATTEMPTS = 3


@functools.cache
def engine(timeout: int = 60) -> docker.DockerClient:
    """A new client asks for the version, for which Podman searches Debian's package database."""
    return docker.from_env(timeout=timeout)


@functools.cache
def engine_version() -> dict[str, str]:
    return dict(engine().version()["Components"][0])


def without_build(dockerfile: str) -> str:
    """All but the first stage, which compiles the programs: they come from here."""
    first = dockerfile.index("\nFROM ")
    stages = dockerfile[:first] + dockerfile[dockerfile.index("\nFROM ", first + 1) :]
    if FROM_BUILD not in stages:
        raise RuntimeError(f"the Dockerfile lacks {FROM_BUILD}")
    return stages.replace(FROM_BUILD, "COPY build/")


def release_of_debian() -> str:
    release = pathlib.Path("/etc/os-release").read_text(encoding="utf-8")
    version = re.search(r'^VERSION_ID="(\d+)"$', release, re.MULTILINE)
    if version is None or "\nID=debian\n" not in release:
        raise unittest.SkipTest("this build's programs are not for Debian: set COMPAT_IMAGE")
    return version[1]


def put_programs(built: pathlib.Path, folder: pathlib.Path) -> None:
    """What the Dockerfile's first stage leaves to the others."""
    install = ["--install", str(built), "--component", "programs", "--strip"]
    subprocess.check_output(["cmake", *install, "--prefix", folder / "image"])
    programs = [folder / "image/bin" / program for program in PROGRAMS]
    shutil.copy(built / "THIRD_PARTY_NOTICES", folder)
    with (folder / "packages").open("w", encoding="utf-8") as packages:
        script = ROOT / "packaging" / "library_packages.sh"
        curl = pathlib.Path("/usr/lib").glob("*/libcurl.so.4")  # loaded at run time
        subprocess.run([script, *programs, *curl], check=True, stdout=packages)


@functools.cache
def name() -> str:
    """Builds it first, if that is to be done. It stays, which makes the next build short."""
    given = os.environ.get("COMPAT_IMAGE")
    if given:
        return given
    arguments = {"DEBIAN": release_of_debian()}
    build_dir = pathlib.Path(os.environ["COMPAT_BUILD_DIR"])
    digest = hashlib.sha256(str(build_dir).encode()).hexdigest()[:8]
    tag = f"gneiss-compat-{digest}:{TAG}"
    with tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]) as folder:
        context = pathlib.Path(folder)
        put_programs(build_dir, context / "build")
        shutil.copytree(ROOT / "packaging", context / "packaging", symlinks=True)
        shutil.copy(ROOT / "LICENSE", context)
        stages = without_build((ROOT / "Dockerfile").read_text(encoding="utf-8"))
        (context / "Dockerfile").write_text(stages, encoding="utf-8")
        engine(timeout=600).images.build(path=folder, tag=tag, rm=True, buildargs=arguments)
    return tag


def start(
    client: docker.DockerClient, command: list[str] | None = None, **options: object
) -> Container:
    """Starts a container of the image, and another one if the engine fails before its program runs.

    Podman chooses a free port when it creates a container, but binds it only at the start.
    """
    attempt = 1
    while True:
        container = client.containers.create(name(), command, detach=True, **options)
        try:
            container.start()
        except docker.errors.APIError as error:
            container.remove(force=True, v=True)
            if attempt == START_ATTEMPTS or not error.is_server_error():
                raise
            print(f"\nexcused: a container did not start: {error.explanation}", flush=True)
            attempt += 1
        else:
            return container
