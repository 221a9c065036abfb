/** Health and metrics by path. Both the client port and the metrics port serve them, without authentication. */

import type { GatewayContext } from "../api/handler-context.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { outsideZoneError } from "../runtime/config.ts";
import type { HttpResponse } from "../runtime/http-responses.ts";

export const PROBES = {
  "/healthz": async () => ({ status: 200, type: "text/plain", body: "ok\n" }),
  "/readyz": getReadiness,
  "/metrics": async ({ metrics }) => ({ status: 200, ...(await metrics.scrape()) }),
} satisfies Record<string, (gateway: GatewayContext) => Promise<HttpResponse>>;

async function getReadiness(gateway: GatewayContext): Promise<HttpResponse> {
  const reason = gateway.notReady();
  // A missing key does not make the gateway unready: that institution still receives payments, and others can send.
  const without = gateway.withoutKey().map((bic) => `${bic} cannot send: its key cannot be used; the log says why`);
  const directory = gateway.directory();
  const misplaced = [...gateway.institutions.values()].flatMap(({ bic, zone }) => {
    const why = outsideZoneError(gateway.config, zone) ?? (directory && missingZoneError(directory, zone));
    return why === undefined ? [] : [`${bic} cannot send: ${why}`];
  });
  const { failure } = gateway.store;
  const body = `${[reason ?? "ready", ...(failure ? [`no institution can send: ${failure}`] : []), ...without, ...misplaced].join("\n")}\n`;
  return { status: reason === undefined ? 200 : 503, type: "text/plain", body };
}
