# docker build -f docker/Dockerfile -t sierradb .
# docker run -p 127.0.0.1:9090:9090 -v sierradb:/app/data -e SIERRA_ACCESS_PROTECTED_MODE=false sierradb
# docker/README.md has more.

ARG JDK_IMAGE=eclipse-temurin:25-jdk
ARG RUNTIME_IMAGE=debian:bookworm-slim

FROM ${JDK_IMAGE} AS build
WORKDIR /build
COPY . .
# docker/build-image brings an archive. Any other build makes one, as .dockerignore leaves target out; what Maven
# downloads for that is kept from one build to the next.
RUN --mount=type=cache,target=/root/.m2 \
    [ -f target/sierradb-*.tar.gz ] || ./mvnw -Dquick -pl sierra-dist -am package

RUN mkdir /sierradb \
 && tar -xzf target/sierradb-*.tar.gz --strip-components 1 -C /sierradb \
 && rm -rf /sierradb/config /sierradb/deploy /sierradb/docs /sierradb/*.md \
 && sierra-dist/link-java /sierradb /jre \
 && . /sierradb/bin/class-archive.sh \
 && make_base_archive /jre > /dev/null

FROM ${RUNTIME_IMAGE}
# The fixed date gives the same /etc/shadow on every day.
RUN groupadd --system --gid 999 sierradb \
 && SOURCE_DATE_EPOCH=1767225600 useradd --system --uid 999 --gid sierradb --home-dir /app --shell /usr/sbin/nologin sierradb \
 && install -d -o sierradb -g sierradb /app \
 && install -d -o sierradb -g sierradb -m 750 /app/data
COPY --from=build /jre /opt/java
COPY --from=build /sierradb /opt/sierradb
COPY docker/entrypoint.sh docker/healthcheck.sh /usr/local/bin/

LABEL org.opencontainers.image.title="SierraDB" \
      org.opencontainers.image.description="A clustered event store that speaks the Redis protocol." \
      org.opencontainers.image.licenses="Apache-2.0"
# Weaker than flags, so that what `docker run` is given adds to them.
ENV JAVA_HOME=/opt/java \
    PATH=/opt/java/bin:$PATH \
    LANG=C.UTF-8 \
    SIERRA_DIR=/app/data
# --version makes the archive of classes. Here and not in the build, since it fits only the JVM and the
# files that it was made with.
RUN ln -s entrypoint.sh /usr/local/bin/sierradb \
 && /opt/sierradb/bin/sierradb --version \
 && test -s /opt/sierradb/sierra-server.jsa \
 && rm -rf /tmp/hsperfdata_root
VOLUME /app/data
WORKDIR /app
EXPOSE 9090
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=3s --start-period=60s --retries=3 CMD ["healthcheck.sh"]
ENTRYPOINT ["entrypoint.sh"]
