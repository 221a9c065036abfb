import { connectValidator, tlsFromFiles } from "../client/connect.ts";
import { maxRangeBytes } from "../protocol/ledger/proofs/block-range-codec.ts";
import type { ExporterConfig } from "./config.ts";

/** Connections open on first use. Each reads the TLS files again, so that renewed certificates are used. */
export function connectSources({ sources, tls }: Pick<ExporterConfig, "sources" | "tls">) {
  const options = { tls: tlsFromFiles(tls), maxBytes: maxRangeBytes };
  const connected = sources.map(({ name, url, archive }) => ({ name, archive, ...connectValidator(url, options) }));
  return {
    sources: connected,
    close(): void {
      for (const source of connected) source.close();
    },
  };
}
