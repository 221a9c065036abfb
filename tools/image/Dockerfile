# Made by `npm run generate` from tools/image/config.ts. Its context is dist/image, made by `npm run image`.
FROM scratch
COPY runtime/ /
COPY programs/ /
ENV PATH=/usr/local/bin
ENV HOME=/
USER 65532:65532
WORKDIR /
ENTRYPOINT ["node"]
LABEL org.opencontainers.image.title="validator-swarm"
LABEL org.opencontainers.image.description="A Kubernetes operator and Byzantine-fault-tolerant validators that settle ISO 20022 payments with provable finality"
LABEL org.opencontainers.image.version="0.1.0"
LABEL org.opencontainers.image.licenses="Apache-2.0"
