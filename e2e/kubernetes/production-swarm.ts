/** Installs the production sample in a cluster as a bank does, and runs scenarios on it while the bank pays. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { applyDefaultDeny, openValidatorsToHosts } from "./access-control.ts";
import type { OpenCluster } from "./cluster-fixture.ts";
import { applySwarm, gatewayAddresses, installChart } from "./install.ts";
import { terminalOf } from "./on-call-shell-fixture.ts";
import { startPayments } from "./payment-load.ts";
import { namespace, openBank, swarm } from "./production-manifest-fixture.ts";
import type { ScenarioContext } from "./scenario-context.ts";
import { watchBlocks, watchSwarm } from "./swarm-watcher.ts";

/** Resolves when every seat votes. `defer` registers a cleanup. */
export async function installProduction(
  { suite, cluster, own }: OpenCluster,
  seats: ScenarioContext["seats"],
  defer: (cleanup: () => unknown) => void,
  asShipped = false,
): Promise<ScenarioContext> {
  const host = own?.host ?? (await ownAddressTowards(cluster.nodes[0]!.address));
  const bank = await openBank(suite, terminalOf(suite), { host, seats, asShipped });
  defer(() => bank.network[Symbol.asyncDispose]());
  console.log(`the chart is installed, with helm test: ${await installChart(suite)}`);
  await (own ? applyDefaultDeny(suite, own.host) : openValidatorsToHosts(suite));
  const watcher = watchSwarm(suite, namespace, swarm);
  defer(watcher.stop);
  console.log(`manifests/production.yaml is applied: ${await applySwarm(suite, watcher, bank, seats)}`);
  const gateways = await gatewayAddresses(suite, cluster);
  return { suite, cluster, isLocal: own !== undefined, seats, watcher, blocks: watchBlocks(suite), bank, gateways };
}

/** Connecting a UDP socket sends nothing, but chooses the address from which this machine would. */
async function ownAddressTowards(node: string): Promise<string> {
  await using socket = createSocket("udp4");
  socket.connect(9, node);
  await once(socket, "connect");
  return socket.address().address;
}

/**
 * Calls `act` while a bank pays from outside, and checks that every payment settles once. `gapMs` is the longest pause
 * between two commits, by the wall clock.
 */
export async function actWhilePaying(context: ScenarioContext, act: (context: ScenarioContext) => Promise<string>) {
  using payments = startPayments(context);
  await payments.accepted(1);
  // Gaps before the payments began are a resting chain's.
  await context.blocks.longestGap();
  const summary = await act(context);
  // While payments still arrive: afterwards the chain rests again.
  const gapMs = await context.blocks.longestGap();
  await payments.expectSettledOnce({ balances: false });
  const figures = `${summary}\n        ${payments.uetrs.length} payments settled once; longest commit gap ${gapMs} ms`;
  return { gapMs, figures };
}
