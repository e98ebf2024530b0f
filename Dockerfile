# The one image of Kurve: every server, the operator, the CSI driver, etcd, the command line.
# `docker build .` needs only this source tree. build/image builds it without a registry.
# The tests' stand-ins in build/stand-ins.sh imitate these images.
ARG MAVEN_IMAGE=maven:3.10-eclipse-temurin-25
ARG JDK_IMAGE=eclipse-temurin:25-jdk
ARG BASE_IMAGE=debian:12-slim
# etcd upgrades one minor version at a time (ADR 068). The go.mod in build/etcd and in build/etcd-3.5 has the same version.
ARG ETCD_IMAGE=gcr.io/etcd-development/etcd:v3.6.18
ARG PREVIOUS_ETCD_IMAGE=gcr.io/etcd-development/etcd:v3.5.37

FROM ${MAVEN_IMAGE} AS jars
WORKDIR /src
COPY . .
# The image does not run as root, and a clone made with a strict umask is readable only by its owner.
RUN mvn -B -ntp -Dmaven.test.skip=true -Dspotless.check.skip=true -Djacoco.skip=true -Dkurve.lint.skip -pl dist -am package \
    && chmod -R a+rX dist/src/image

FROM ${ETCD_IMAGE} AS etcd

FROM ${PREVIOUS_ETCD_IMAGE} AS previous-etcd

FROM ${JDK_IMAGE} AS runtime
COPY build/runtime /tmp/runtime
# Not into /opt/java: Temurin keeps its JDK there, and jlink refuses a folder that exists.
RUN sh /tmp/runtime /opt/runtime

FROM ${JDK_IMAGE} AS classes
COPY --from=runtime /opt/runtime /opt/runtime
COPY --from=jars /src/dist/target/kurve/ /opt/kurve/
COPY build/class-archive build/classes.txt /tmp/
RUN sh /tmp/class-archive /opt/runtime /opt/kurve && chmod -R a+rX /opt/kurve

FROM ${BASE_IMAGE}
RUN apt-get update \
    && apt-get install -y --no-install-recommends e2fsprogs xfsprogs mount util-linux \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
COPY --from=runtime /opt/runtime /opt/java
COPY --from=etcd /usr/local/bin/etcd /usr/local/bin/etcdctl /usr/local/bin/
COPY --from=previous-etcd /usr/local/bin/etcd /usr/local/bin/etcd-3.5
COPY --from=jars /src/dist/src/image/ /usr/local/bin/
COPY --from=classes /opt/kurve/ /opt/kurve/
ENV PATH=/usr/local/bin:/opt/java/bin:/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8 MALLOC_ARENA_MAX=2
WORKDIR /tmp
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/kurve"]
