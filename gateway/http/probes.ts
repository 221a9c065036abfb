/** What a gateway's probes answer. Both the client port and the metrics port serve them, without authentication. */

import type { Probes } from "../../lib/service/probes.ts";
import type { GatewayContext } from "../api/handler-context.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { outsideZoneError } from "../runtime/config.ts";

export const gatewayProbes = (gateway: GatewayContext): Probes => ({
  scrape: () => gateway.metrics.scrape(),
  ready: () => gateway.notReady() ?? "",
  warnings: () => listWhoCannotSend(gateway),
});

function listWhoCannotSend(gateway: GatewayContext): readonly string[] {
  // A missing key does not make the gateway unready: that institution still receives payments, and others can send.
  const without = gateway.withoutKey().map((bic) => `${bic} cannot send: its key cannot be used; the log says why`);
  const directory = gateway.directory();
  const misplaced = [...gateway.institutions.values()].flatMap(({ bic, zone }) => {
    const why = outsideZoneError(gateway.config, zone) ?? (directory && missingZoneError(directory, zone));
    return why === undefined ? [] : [`${bic} cannot send: ${why}`];
  });
  const { failure } = gateway.store;
  return [...(failure ? [`no institution can send: ${failure}`] : []), ...without, ...misplaced];
}
