# SPDX-License-Identifier: Apache-2.0
# The image of `make image`, for machines that have only Docker or Podman: see docs/building.md.

# Debian 12 or 13
ARG BASE=debian:13

# The compiler runs natively and cross-builds for another architecture, so no emulator is needed.
# Two builders do not set BUILDPLATFORM. Docker's legacy builder calls its own platform "linux". Buildah 1.28, of Debian 12,
# calls it "local". It ignores an ARG in --platform, and so takes the last default below.
ARG LEGACY_PLATFORM=linux
FROM --platform=${BUILDPLATFORM:-${LEGACY_PLATFORM:-local}} $BASE AS build
WORKDIR /usr/src/netclaim
COPY scripts/packages.sh scripts/compiler.sh scripts/
# The image gets this stage's libraries, so they are updated first.
RUN apt-get -qq update && apt-get -qq -y upgrade && scripts/packages.sh build
COPY . .
ARG TARGETARCH
RUN make ${TARGETARCH:+ARCH=$TARGETARCH} cross-deps && make ${TARGETARCH:+ARCH=$TARGETARCH} ROOTFS=/rootfs image

FROM scratch
COPY --from=build /rootfs/ /
ENV PATH=/usr/libexec/netclaim:/usr/bin
WORKDIR /
CMD ["statctl", "status"]
LABEL org.opencontainers.image.title="netclaim" \
      org.opencontainers.image.description="Network devices for Kubernetes pods, by claim" \
      org.opencontainers.image.version="0.8.0" \
      org.opencontainers.image.licenses="Apache-2.0"
