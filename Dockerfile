# Builds covey from source, on any system that runs containers. See docs/how-to/containers.md.

FROM docker.io/library/debian:12-slim AS build
WORKDIR /covey
COPY scripts/setup-debian.sh scripts/
RUN scripts/setup-debian.sh artifacts
COPY . .
# The number of compilers that run at once. Lower it if the build runs out of memory.
ARG JOBS=4
RUN cmake --preset release -DBUILD_TESTING=OFF \
 && cmake --build --preset release -j "$JOBS" --target coveyd covey
RUN scripts/build_artifacts.py root build/release /image

# `make image` takes its settings from this stage, so both images behave the same.
FROM scratch
COPY --from=build /image /
ENV PATH=/usr/bin
USER 65532:65532
WORKDIR /var/lib/covey
VOLUME ["/var/lib/covey"]
EXPOSE 6379 7101 7201 17379
ENTRYPOINT ["coveyd"]
