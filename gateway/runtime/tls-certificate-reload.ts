/** Hot reload of TLS certificates that are renewed in place. */
import type { Logger } from "pino";
import { followTls, type TlsFiles, type TlsPems } from "../../lib/service/tls-files.ts";

/** Calls `use` with each usable renewal, until the returned function is called. */
export function watchTlsFiles(
  files: () => TlsFiles,
  use: (pems: TlsPems) => void,
  log: Logger,
  intervalMs?: number,
): () => void {
  const onRenewed = (pems: TlsPems) => {
    use(pems);
    log.info({ file: files().cert }, "certificate-renewed");
  };
  const onUnusable = (error: string) => log.warn({ error }, "certificate-unusable");
  return followTls(files, { onRenewed, onUnusable }).watch(intervalMs);
}
