# Both images, for linux/amd64 and linux/arm64, from any host: docs/operations/install.md.
# Nothing runs on the target's architecture, so no emulator is needed.

FROM node:26.13.1-bookworm-slim@sha256:5df79989ed685e09f0a98019db4cebfb22fb9df1a53c0161664a011f7ff6b0f1 AS node

FROM --platform=$BUILDPLATFORM node:26.13.1-bookworm-slim@sha256:5df79989ed685e09f0a98019db4cebfb22fb9df1a53c0161664a011f7ff6b0f1 AS build
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
# The bundler must be of the builder's architecture, and the native modules that it copies of the target's.
RUN npm ci --omit=dev --ignore-scripts && cp node_modules/@esbuild/*/bin/esbuild esbuild
ARG TARGETARCH
RUN npm ci --omit=dev --ignore-scripts --cpu="$(echo "$TARGETARCH" | sed s/amd64/x64/)"
COPY . .
RUN ESBUILD_BINARY_PATH="$PWD/esbuild" node tools/image/write-programs.ts dist "$TARGETARCH"

# What Node's image is built on, without npm and Yarn.
FROM debian:bookworm-20260918-slim@sha256:3783cc01769c7b2b1b83a5c5ad96c815348e28ed7da68e2e3687004faa906251 AS runtime
# The same Node as in a release's images, whichever the builder has. It needs one library that Debian's image lacks.
COPY --from=build /source/dist/node /usr/local/bin/node
COPY --from=node /usr/lib/*/libatomic.so.1 /usr/lib/
# Some clusters assign a user without an entry in passwd, who has no other home.
ENV HOME=/
USER 65532:65532
ENTRYPOINT ["node"]
LABEL org.opencontainers.image.licenses="Apache-2.0"

FROM runtime AS validator-swarm-extensions
COPY --from=build /source/dist/validator-swarm-extensions/app /app
LABEL org.opencontainers.image.title="validator-swarm-extensions"

# The last target is the default.
FROM runtime AS validator-swarm
COPY --from=build /source/dist/validator-swarm/app /app
LABEL org.opencontainers.image.title="validator-swarm"
