/** What a gateway's probes answer. They need no certificate, on either port. */

import type { Probes } from "../../lib/service/probes.ts";
import { directoryAtHome, type GatewayContext } from "../api/handler-context.ts";
import { isUnavailable } from "../chain/chains.ts";
import { missingZoneError } from "../chain/participant-directory.ts";
import { outsideZoneError } from "../runtime/config.ts";

/** For the metrics port, which banks must not reach: its answers name banks. */
export const gatewayProbes = (gateway: GatewayContext): Probes => ({
  scrape: () => gateway.metrics.scrape(),
  ready: () => whyNotReady(gateway) || (gateway.writerNotReady() ?? ""),
  warnings: () => listWhoCannotSend(gateway),
});

/** For the banks' port. A load balancer gets the same verdict there, with no word about any bank. */
export const probesForBanks = (gateway: GatewayContext): Pick<Required<Probes>, "ready"> => ({
  ready: () => whyNotReady(gateway) || (gateway.writerNotReady() ? "the netting journals are not open" : ""),
});

const whyUnfit = ({ notReady, lagging }: GatewayContext) => notReady() ?? lagging();

function whyNotReady(hub: GatewayContext): string {
  const { chains, config } = hub;
  const withoutLists = hub.revocationLists.whyNotReady();
  if (withoutLists) return withoutLists;
  const all = chains.all();
  if (config.readyWithAllChains && isUnavailable(all)) return all.reason;
  const faults = chains.followed().map(whyUnfit);
  if (config.readyWithAllChains) return faults.find(Boolean) ?? "";
  // The banks of one chain can pay without the others.
  return faults.every(Boolean) ? (whyUnfit(hub) ?? "") : "";
}

function listWhoCannotSend(gateway: GatewayContext): readonly string[] {
  // A missing key does not make the gateway unready: that institution still receives payments, and others can send.
  const without = gateway.withoutKey().map((bic) => `${bic} cannot send: its key cannot be used; the log says why`);
  const misplaced = [...gateway.institutions.values()].flatMap(({ bic, zone, permit }) => {
    const directory = directoryAtHome(gateway, bic);
    const { signingRefusal, objections } = permit();
    const why =
      outsideZoneError(gateway.config, zone) ?? (directory && (signingRefusal ?? missingZoneError(directory, zone)));
    if (why !== undefined) return [`${bic} cannot send: ${why}`];
    return objections.slice(0, 1).map(({ reason }) => `${bic} is not called: ${reason}`);
  });
  const all = gateway.chains.all();
  const missing = isUnavailable(all) ? [`answers that need every shard get 503: ${all.reason}`] : [];
  return [...missing, ...without, ...misplaced];
}
