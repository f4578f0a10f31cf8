# The image of "mvn package -Pimage", built by an engine instead. Keep it in step with src/build/java/ContainerImage.java.
# ".ci/run packages" builds and runs it with Podman on a Debian base. Docker and the default base are not tested.
# Podman needs "--format docker" to keep the health check. From the top of the repository:
#
#   mvn package -DskipTests
#   docker build -t jumpmq -f broker-plugin/src/dist/image/Dockerfile broker-plugin

# Any base with Java 17 or newer and bash.
ARG BASE=eclipse-temurin:17-jre

FROM $BASE AS unpacked
ADD target/jumpmq-*.tar.gz /unpacked/
RUN mv /unpacked/jumpmq-* /opt/jumpmq

FROM $BASE
COPY --from=unpacked /opt/jumpmq /opt/jumpmq
COPY src/dist/image/root /
ENV PATH=/usr/local/bin:/opt/jumpmq/bin:$PATH \
    JUMPMQ=/usr/local/bin/jumpmq \
    HOME=/var/lib/rabbitmq \
    RABBITMQ_DATA_DIR=/var/lib/rabbitmq \
    XDG_CACHE_HOME=/var/cache \
    LANG=C.UTF-8
# This command makes the class archives.
RUN jumpmq --version && install -d -o 999 -g 999 -m 1777 /var/lib/rabbitmq /var/log/rabbitmq
USER 999:999
WORKDIR /var/lib/rabbitmq
VOLUME /var/lib/rabbitmq
EXPOSE 5671 5672 15671 15672 15691 15692 25672
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 CMD ["jumpmq-healthcheck"]
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["rabbitmq-server"]
