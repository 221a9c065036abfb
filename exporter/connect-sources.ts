import { readFileSync } from "node:fs";
import { createClient } from "@connectrpc/connect";
import { createValidatorTransport } from "../client/transport.ts";
import { parseTrustStore } from "../lib/net/certificate-revocation.ts";
import { createSession } from "../lib/net/http2-session.ts";
import { maxRangeBytes } from "../protocol/ledger/proofs/block-range-codec.ts";
import { SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import type { ExporterConfig } from "./config.ts";
import type { Source } from "./sources.ts";

/** Connections open on first use. Each reads the TLS files again, so that renewed certificates are used. */
export function connectSources({ sources, tls }: Pick<ExporterConfig, "sources" | "tls">) {
  const read = (file: string) => readFileSync(file, "utf8");
  const options = () => (tls ? { cert: read(tls.cert), key: read(tls.key), ...parseTrustStore(read(tls.ca)) } : {});
  const sessions = sources.map(({ url }) => createSession(url, options));
  return {
    sources: sources.map(({ name, url, archive }, i): Source => {
      const transport = createValidatorTransport(url, sessions[i]!, maxRangeBytes);
      return { name, archive, client: createClient(SettlementService, transport) };
    }),
    close(): void {
      for (const session of sessions) session.end();
    },
  };
}
