# SPDX-License-Identifier: Apache-2.0
# The release of Debian to build with and on: 12 or 13.
ARG DEBIAN=12

FROM debian:${DEBIAN}-slim AS build
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates make \
 && rm -rf /var/lib/apt/lists/*
COPY --from=docker.io/mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
WORKDIR /src
COPY environment.yml ./
COPY packaging/conda/ packaging/conda/
COPY packaging/install_deps.sh packaging/
COPY server/cluster/raft/go/go.mod server/cluster/raft/go/
ENV PATH=/opt/toolchain/bin:$PATH DEPS=apt
RUN packaging/conda/toolchain.sh /opt/toolchain raft && packaging/install_deps.sh build
COPY . .
RUN make build-raft && cmake --install build --component programs --strip --prefix build/image \
 && packaging/library_packages.sh build/bin/* /usr/lib/*/libcurl.so.4 >build/packages

# What the image has of Debian: the programs' libraries, a shell and its everyday commands, the
# public certificate authorities, libcurl and Expat for S3, Kerberos, and nc for health checks.
# What only a package manager and a login need goes. The user has the name
# of that of other images as well, for files that are built on them.
FROM debian:${DEBIAN}-slim AS debian
COPY --from=build /src/build/packages /tmp/packages
RUN apt-get update \
 && apt-get install -y --no-install-recommends ca-certificates netcat-openbsd libexpat1 libgssapi-krb5-2 \
      "$(apt-cache pkgnames libcurl4 | grep -xE 'libcurl4(t64)?')" $(cat /tmp/packages) \
 && useradd --uid 10001 --no-create-home --home-dir /var/lib/gneiss gneiss \
 && groupadd --non-unique --gid "$(id -g gneiss)" appuser \
 && useradd --non-unique --uid 10001 --gid appuser --no-create-home \
      --home-dir /var/lib/gneiss appuser \
 && rm -rf /var/cache/* /var/lib/apt/lists/* /usr/lib/*/gconv /usr/share/info \
      /usr/share/locale /usr/share/man \
 && dpkg-query -W -f '${Package}\n' \
      apt dpkg e2fsprogs gpgv 'libapt-pkg*' 'libdb5.3*' 'libext2fs2*' libgcrypt20 'libgnutls30*' \
      'libhogweed6*' 'libnettle8*' libp11-kit0 libsemanage2 libsepol2 libsqlite3-0 libsystemd0 \
      'libunistring*' login mount passwd perl-base sqv util-linux \
    | grep -vxFf /tmp/packages | xargs dpkg-query -L \
    | while read -r file; do [ -d "$file" ] || rm -f "$file"; done \
 && rm /tmp/packages

FROM scratch
COPY --from=debian / /
# What tests and compose files call in the images of Apache Kafka, Confluent and others.
COPY --chown=gneiss:root packaging/image/etc/ /etc/
COPY --chown=gneiss:root packaging/image/opt/ /opt/
COPY packaging/image/work /work
COPY packaging/image/bin/ packaging/image/entrypoint /usr/local/bin/
# COPY has set the rights that the checkout has, of folders too. Data directories are for everybody:
# images are also run as other users. The checksums tell the entry point which scripts were replaced.
RUN chmod -R a+rX /etc/kafka /etc/confluent /opt /work /usr/local/bin \
 && install -d -o gneiss -m 1777 /var/lib/gneiss /var/lib/kafka /var/lib/kafka/data \
      /bitnami /bitnami/kafka /bitnami/kafka/data /tmp/kafka-logs /tmp/kraft-combined-logs \
 && install -d -o gneiss -m 775 /etc/kafka /etc/kafka/docker /etc/kafka/secrets \
      /etc/confluent/docker /mnt/shared/config /opt/kafka /opt/kafka/bin /opt/kafka/config /work \
      /home/appuser /docker-entrypoint-initdb.d \
 && chmod g+w /opt/kafka/config/*.properties /etc/kafka/kafka.properties \
 && for steps in /etc/kafka/docker /etc/confluent/docker /opt/bitnami/scripts/kafka; do \
      find $steps/* -type f | xargs sha256sum >$steps/.sha256 || exit; \
    done
COPY --from=build /src/build/image/bin/gneiss* /usr/local/bin/
COPY --from=build /src/build/image/lib/gneiss/lib* /usr/local/lib/gneiss/
COPY --from=build /src/build/THIRD_PARTY_NOTICES /usr/local/share/gneiss/
COPY LICENSE /usr/local/share/gneiss/
RUN ! ldd /usr/local/bin/gneiss* /usr/local/lib/gneiss/* /usr/lib/*/libcurl.so.4 | grep 'not found' \
 && ln -s /opt/kafka /opt/bitnami/kafka \
 && ln -s cub /usr/local/bin/ub && ln -s cub /usr/local/bin/dub \
 && ln -s /opt/bitnami/scripts/kafka/entrypoint.sh /opt/bitnami/scripts/kafka/run.sh / \
 && ln -s entrypoint.sh /__cacert_entrypoint.sh \
 && for name in kafka-run-class kafka-server-start kafka-server-stop zookeeper-server-start; do \
      ln -s "/usr/local/bin/$name" /usr/bin/ && ln -s "/usr/local/bin/$name" "/usr/bin/$name.sh" \
       && ln -s "/usr/local/bin/$name" "/opt/kafka/bin/$name.sh" || exit; \
    done \
 && gneiss-tools --make-links /opt/kafka/bin && gneiss-tools --make-links /usr/bin
USER gneiss
VOLUME /var/lib/gneiss
EXPOSE 9092
# One Metadata call, which is answered only when every partition is served.
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s \
  CMD ["gneiss", "health"]
ENTRYPOINT ["entrypoint"]
CMD ["container"]
