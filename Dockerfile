# The container image of SPG99. docs/operations/docker.md says how to use it.
# BASE is any image of Debian 13.
ARG BASE=debian:13-slim
# MICROMAMBA is any image with that program and a shell.
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2

# This stage leaves the unpacked archive in /spg99. 'mvn -Pimage package' replaces it with the archive that it has built.
FROM ${BASE} AS build
# Java's package fails without a directory for manual pages, which a slim base may lack. Maven's package asks for Java by
# a name that Java 25 does not provide, so an empty package of that name keeps apt from adding an older Java.
RUN mkdir -p /usr/share/man/man1 /tmp/java/DEBIAN \
    && printf '%s\n' 'Package: java7-runtime-headless' 'Version: 25' 'Architecture: all' 'Depends: openjdk-25-jdk-headless' \
        'Maintainer: SPG99 <root@localhost>' 'Description: Java 25 for Maven' >/tmp/java/DEBIAN/control \
    && dpkg-deb --build /tmp/java /tmp/java.deb \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends /tmp/java.deb gcc git libc6-dev maven
WORKDIR /source
COPY . .
RUN --mount=type=cache,target=/root/.m2/repository,sharing=locked \
    sh distribution/maven.sh /opt/maven \
    && /opt/maven/bin/mvn --batch-mode --no-transfer-progress -Dmaven.test.skip=true -Dpackages.kind=archive \
        --projects distribution --also-make package \
    && mkdir /spg99 \
    && tar --extract --file distribution/target/packages/spg99-*.tar.gz --directory /spg99 --strip-components 1

# Debian 13 has no PostgreSQL 18, so this stage leaves conda-forge's in /postgres/build. 'mvn -Pimage package' runs the
# same script itself if the machine has micromamba.
FROM ${MICROMAMBA} AS postgres-18
USER root
WORKDIR /source
COPY distribution/postgres.sh distribution/
COPY server/src/main/resources/io/spg99/server/builds server/src/main/resources/io/spg99/server/builds
RUN sh distribution/postgres.sh /postgres 18 /usr/lib/spg99/postgres/conda-forge-18

FROM ${BASE}
# The user postgres is a second name of spg99. Debian's package must create no cluster, and its TLS key is removed,
# because all containers would share it. Java's own class archives are removed, because 'prepare' records better ones.
RUN groupadd --gid 10099 spg99 \
    && groupadd --gid 10099 --non-unique postgres \
    && useradd --uid 10099 --gid 10099 --home-dir /var/lib/spg99 --shell /bin/bash spg99 \
    && useradd --uid 10099 --gid 10099 --home-dir /var/lib/spg99 --shell /bin/bash --non-unique postgres \
    && mkdir -p /usr/share/man/man1 /etc/postgresql-common/createcluster.d \
    && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.d/spg99.conf \
    && apt-get update \
    && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends \
        less openjdk-25-jre-headless postgresql-17 postgresql-17-pgvector procps tzdata-legacy xz-utils zstd \
    && apt-get clean \
    && rm -rf /var/lib/apt/lists/* /etc/ssl/*/ssl-cert-snakeoil.* /usr/lib/jvm/*/lib/server/*.jsa
ENV HOME=/var/lib/spg99 LC_ALL=C.UTF-8 SPG99_TRAINING=off \
    PGHOST=/run/postgresql,127.0.0.1 PGUSER=postgres PGPASSFILE=/run/postgresql/pgpass \
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/usr/lib/postgresql/17/bin
COPY --from=postgres-18 /postgres/build /usr/lib/spg99/postgres/conda-forge-18
COPY --from=build /spg99 /usr/lib/spg99
COPY --chmod=755 distribution/image/prepare /usr/lib/spg99/image/
RUN /usr/lib/spg99/image/prepare
COPY --chmod=755 distribution/image/* /usr/lib/spg99/image/

LABEL org.opencontainers.image.title=SPG99 org.opencontainers.image.description="Serverless PostgreSQL on stock PostgreSQL 17 and 18"
WORKDIR /var/lib/spg99
# These two stay writable under --read-only.
VOLUME /var/lib/spg99 /run/postgresql
EXPOSE 5432 6432 8080 8443 8558 17355 17356 17357
HEALTHCHECK --interval=2s --timeout=5s --retries=15 --start-period=5m CMD ["/usr/lib/spg99/image/health"]
ENTRYPOINT ["/usr/lib/spg99/image/entrypoint"]
CMD ["postgres"]
