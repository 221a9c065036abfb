/** One process of the figure `groups`: a validator's RPC server, or gateways that follow the chain and do nothing else. */
import { on } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { ALL_INSTITUTIONS, followSettlements } from "../../client/block-follower.ts";
import { connectValidator } from "../../client/connect.ts";
import { equalTrust } from "../../client/trust.ts";
import { RecentBlocks } from "../../gateway/chain/recent-blocks.ts";
import type { Issued } from "../../lib/testing/certificates.ts";
import { transferredBytes } from "../../testkit/process-stats.ts";
import type { SettledBlock } from "../../validator/driver/service-interfaces.ts";
import { scriptedServices, startTlsServer } from "../../validator/rpc/testing/servers.ts";
import { bics, blockAt } from "./blocks.ts";

export type Order =
  | { readonly kind: "serve"; readonly tls: Issued & { readonly ca: string } }
  /** Makes blocks, which is not part of the measured time. */
  | { readonly kind: "prepare"; readonly first: number; readonly last: number; readonly payments: number }
  /** Settles the next blocks up to `height`, each at a multiple of the interval, so that all validators do it together. */
  | { readonly kind: "settle"; readonly height: number; readonly intervalMs: number }
  | { readonly kind: "follow"; readonly urls: readonly string[]; readonly gateways: readonly Follower[] }
  | { readonly kind: "reach"; readonly height: number }
  | { readonly kind: "usage" };

export interface Follower {
  readonly bics: string[];
  readonly tls: Issued & { readonly ca: string };
}

export interface Answer {
  readonly url?: string;
  /** Since the process began. */
  readonly microseconds: number;
  readonly bytesRead: number;
}

const blocks = new Map<number, SettledBlock>();
let settled = { height: 0, next: Promise.withResolvers<void>() };
const followers: RecentBlocks[] = [];
const { signal } = new AbortController();

async function serve({ ca, ...own }: Follower["tls"]): Promise<string> {
  const { services } = scriptedServices();
  const known = services.directory();
  const institutions = bics.map((bic) => ({ ...known.institutions[0]!, bic }));
  const directory = { ...known, institutions };
  async function* settlements(from: number) {
    for (let height = from; ; height++) {
      while (height > settled.height) await settled.next.promise;
      yield blocks.get(height)!;
    }
  }
  const served = { ...services, directory: () => directory, settlements };
  return (await startTlsServer(served, own, ca, { gateways: ["CN=gateway"] })).url;
}

function follow(urls: readonly string[], { bics: own, tls }: Follower): void {
  const recent = new RecentBlocks();
  const validators = urls.map((url) => {
    const { settlement: client, isSilent } = connectValidator(url, { tls: () => tls });
    return { seat: url, client, isSilent };
  });
  const trust = equalTrust(urls);
  followers.push(recent);
  void followSettlements({
    validators,
    signal,
    directory: () => trust,
    institution: ALL_INSTITUTIONS,
    bics: own,
    height: 0,
    onBlock: async (block) => recent.publish(block),
    onWarning: (_, message) => console.error(message),
    onGap() {},
    gapDeadlineMs: () => 0,
  });
}

async function obey(order: Order): Promise<string | undefined> {
  if (order.kind === "serve") return serve(order.tls);
  if (order.kind === "follow") for (const gateway of order.gateways) follow(order.urls, gateway);
  if (order.kind === "reach") for (const recent of followers) await recent.waitFor(order.height, signal);
  if (order.kind === "prepare")
    for (let height = order.first; height <= order.last; height++) blocks.set(height, blockAt(height, order.payments));
  while (order.kind === "settle" && settled.height < order.height) {
    await delay(order.intervalMs - (Date.now() % order.intervalMs));
    settled.next.resolve();
    settled = { height: settled.height + 1, next: Promise.withResolvers() };
  }
  return undefined;
}

process.once("disconnect", () => process.exit());
for await (const [order] of on(process, "message")) {
  const url = await obey(order);
  const { user, system } = process.cpuUsage();
  process.send!({
    ...(url && { url }),
    microseconds: user + system,
    bytesRead: transferredBytes(process.pid).read,
  } satisfies Answer);
}
