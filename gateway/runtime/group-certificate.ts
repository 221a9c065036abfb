/** A group's certificate says for which banks it may act, and may be issued later than its configuration is written. */
import { X509Certificate } from "node:crypto";
import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { subjectOf } from "../../lib/net/site-tls.ts";
import { reloadMs } from "../../lib/service/config.ts";
import { readTls } from "../../lib/service/tls-files.ts";
import { readGroup } from "../../protocol/gateway-groups.ts";
import type { GatewayConfig } from "./config.ts";

type Config = Pick<GatewayConfig, "validatorTls"> & { readonly institutions: readonly { readonly bic: string }[] };

/** Returns the configured BICs that a group's certificate does not name; none for any other certificate. */
function findUncertified({ validatorTls, institutions }: Config): readonly string[] {
  const certificate = validatorTls && new X509Certificate(readTls(validatorTls).cert);
  const group = certificate && readGroup(subjectOf(certificate), certificate.subjectAltName);
  return group ? institutions.flatMap(({ bic }) => (group.bics.has(bic) ? [] : bic)) : [];
}

/**
 * Resolves with the configuration once the certificate names all its banks, or the signal has aborted. A connection
 * keeps the rights that it began with, so a gateway that connected earlier would never become ready.
 */
export async function awaitCertificate<Read extends Config>(
  readConfig: () => Read,
  log: Pick<Logger, "warn">,
  signal: AbortSignal,
  wait = sleep,
): Promise<Read> {
  for (let isFirst = true; ; isFirst = false) {
    const config = readConfig();
    const institutions = findUncertified(config);
    if (institutions.length === 0 || signal.aborted) return config;
    if (isFirst) log.warn({ institutions }, "waiting for a certificate that names these banks");
    await wait(reloadMs, signal);
  }
}
