# Makes an image from the unpacked archive of `make dist`, in its directory:
#   docker build -t concordkv -f deploy/Dockerfile .
# The archive with a runtime needs no Java in the base image: add --build-arg BASE=debian:13-slim.
ARG BASE=eclipse-temurin:25-jre
# hadolint ignore=DL3006
FROM ${BASE}

# The health check needs curl, which the base image lacks. Ubuntu removes old versions, so none is pinned.
# hadolint ignore=DL3008
RUN apt-get update \
  && apt-get install --yes --no-install-recommends curl \
  && rm -rf /var/lib/apt/lists/*

RUN groupadd --system --gid 10001 concordkv \
  && useradd --system --uid 10001 --gid concordkv --home-dir /data --no-create-home --shell /usr/sbin/nologin concordkv \
  && install -d -m 0700 -o concordkv -g concordkv /data

WORKDIR /opt/concordkv
COPY LICENSE concord.jar ./
COPY licences licences
COPY lib lib
COPY plugins plugins
COPY bin bin
# Only one of the archives has a runtime. The pattern may match nothing if another source exists.
COPY README.md runtim[e] runtime/
# Fits the jars and the JDK of this image only.
RUN bin/start-up-cache

# Flags take precedence over these variables.
ENV PATH=/opt/concordkv/bin:$PATH \
  CONCORD_DATA_DIR=/data \
  CONCORD_AUTO_FINALIZE_UPGRADES=false \
  CONCORD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 \
  CONCORD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379 \
  CONCORD_LISTEN_METRICS_URLS=http://0.0.0.0:2381

USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 2379 2380 2381
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s \
  CMD ["curl", "--fail", "--silent", "--show-error", "http://127.0.0.1:2381/readyz"]
ENTRYPOINT ["concord", "server"]
