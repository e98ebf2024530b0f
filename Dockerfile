# The one image of Kurve: every server, the operator, the CSI driver, etcd, the command line.
# It is made of the jars of a build: `./kurve --version` makes them, and build/image does both.
ARG JDK_IMAGE=eclipse-temurin:25-jdk
ARG BASE_IMAGE=debian:12-slim

FROM ${JDK_IMAGE} AS runtime
RUN jlink --output /opt/java --no-header-files --no-man-pages --generate-cds-archive \
    --add-modules java.base,java.logging,java.naming,java.net.http,java.sql,java.desktop,jdk.httpserver,jdk.management,jdk.net,jdk.unsupported,jdk.jfr,jdk.jcmd

FROM ${BASE_IMAGE}
RUN apt-get update \
    && apt-get install -y --no-install-recommends e2fsprogs xfsprogs mount util-linux etcd-server etcd-client \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY --from=runtime /opt/java /opt/java
COPY dist/src/image/ /usr/local/bin/
COPY dist/target/kurve/ /opt/kurve/
ENV PATH=/usr/local/bin:/opt/java/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 MALLOC_ARENA_MAX=2
WORKDIR /tmp
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/kurve"]
