/** A hub that has grown loses the old home of a moved bank, and then the hub itself. Both are restored. */

import { expect } from "vitest";
import { linkAuditSchema } from "../../../cli/links/json-output-schemas.ts";
import { readCheckpointStatus } from "../../../operator/api/swarm-checkpoint.ts";
import { swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { centsOf, sumOf } from "../../../testkit/bank/own-books.ts";
import { scenario, step } from "../../../testkit/scenario.ts";
import { queryBooks } from "../../../testkit/swarm/exported-books.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import {
  expectNoDuplicates,
  forbidden,
  homes,
  link,
  moved,
  returned,
  shards,
  signed,
  started,
  tryForbidden,
} from "./growing-hub.ts";
import { banks, gateways, openingBalance, type Payment } from "./market.ts";

/** Returns the name and height of the checkpoint that the move has taken of a chain. */
async function checkpointOf(swarm: Swarm) {
  const [newest] = (await swarm.objects.list(swarmCheckpoints))
    .map(({ metadata, status }) => ({ ...readCheckpointStatus(status), name: metadata.name }))
    .filter(({ chainId, name }) => chainId === swarm.status()?.chainId && name.startsWith("link-"))
    .sort((a, b) => b.height! - a.height!);
  return { name: newest!.name, height: newest!.height! };
}

/** Kills a chain, restores it from the move's checkpoint, and links it again. Returns what that has undone. */
async function loseAndRestore(chain: string, next: string) {
  const { swarms, market } = await started();
  const lost = swarms.chain(chain);
  const { name, height } = await checkpointOf(lost);
  await market.expectPaidOnce();
  const undone: Payment[] = [];
  for (const payment of market.intended.filter(({ from }) => homes[from] === chain && from !== frankfurt)) {
    const settled = await swarms.chain("hub").bank(payment.from).get(`/payments/${payment.uetr}`);
    expect(settled).toMatchObject({ status: "ACSC", shard: chain, heights: [expect.any(Number)] });
    if (settled.heights[0] > height) undone.push(payment);
  }
  expect(new Set(undone.map(({ to }) => to)).size, "banks that were paid since the checkpoint").toBe(banks.length - 1);
  const { admin } = lost.validator(0);
  await eventually(async () => expect((await admin.getStatus({})).archive?.height).toBeGreaterThan(height));
  await Promise.all(lost.pods().map((pod) => pod.pid() && pod.hold()));
  await swarms.restore(chain, name, next);
  await link(0, "renew", ...signed);
  return { undone, height };
}

const audit = async (expected: number) => linkAuditSchema.parse(JSON.parse(await link(expected, "audit", "--json")));

/** Expects that the audit lists the restore with nothing left to debit, and the banks' feeds exactly what it has undone. */
async function expectListed(chain: string, { undone, height }: Awaited<ReturnType<typeof loseAndRestore>>) {
  const listed = await eventually(async () => {
    // The hub's checkpoint lacks the move's second step.
    const found = await audit(chain === "hub" ? 1 : 0);
    expect(found).toMatchObject({ debts: [], recovery: [] });
    // The moved bank's receipts wait for that step.
    expect(found.flows.filter(({ bic, state }) => bic !== frankfurt || state !== "in-transit")).toEqual([]);
    return found;
  }, 20_000);
  expect(listed.restores).toContainEqual(expect.objectContaining({ name: chain, height }));
  await (await started()).market.expectReversed(undone);
  return listed;
}

/** Sends each file to both gateways at once. */
async function resend(payments: readonly Payment[]): Promise<void> {
  const { market } = await started();
  for (const payment of payments) {
    const answers = await Promise.all(gateways.map((gateway) => market.attempt(payment, gateway)));
    expect(answers, payment.xml).toEqual(["ACSC", "ACSC"]);
  }
}

async function expectSquare(): Promise<void> {
  const { market } = await started();
  await market.trade(gateways);
  await market.expectPaidOnce();
  expect(await audit(0)).toMatchObject({ flows: [], homes: [], problems: [], unknown: [] });
}

const homeRestored = step("what a restore of the old home undid is listed, and settles once when resent", async () => {
  await moved();
  const restore = await loseAndRestore("p1", "p1b");
  await expectListed("p1", restore);
  await resend(restore.undone);
  await expectSquare();
  return `${restore.undone.length} payments undone`;
});

scenario("the restored home still knows the moved bank's payments, rejection and returns", async () => {
  await returned();
  await homeRestored();
  await expectNoDuplicates();
  expect(await tryForbidden(10_000)).toEqual(forbidden);
});

const hubRestored = step("what a restore of the hub undid is listed, and settles once when resent", async () => {
  await homeRestored();
  const restore = await loseAndRestore("hub", "hub2");
  const { homes: disputed } = await expectListed("hub", restore);
  expect(disputed, "the checkpoint has only the move's first step").toContainEqual(
    expect.objectContaining({ bic: frankfurt, atHub: "moving to p3", atShard: "p3" }),
  );
  await resend(restore.undone);
  await link(0, "move", frankfurt, "--to", "p3", ...signed);
  await expectNoDuplicates();
  await expectSquare();
  return `${restore.undone.length} payments undone`;
});

scenario("after both restores, own books agree with the statements", async () => {
  await hubRestored();
  await (await started()).market.expectStatements();
});

scenario("the exports of all chains add up to each bank's books, and to the money issued", async () => {
  await hubRestored();
  const { swarms, market } = await started();
  const books = await market.expectPaidOnce();
  const exports = ["hub", ...shards].map((chain) =>
    queryBooks<[bic: string, balance: string]>(swarms.chain(chain), "select bic, balance from balances"),
  );
  const rows = (await Promise.all(exports)).flat();
  const sumIn = (some: typeof rows) => some.reduce((sum, [, balance]) => sum + centsOf(balance), 0);
  expect(rows).toHaveLength(exports.length * banks.length);
  for (const [bic, entries] of books)
    expect(sumIn(rows.filter(([owner]) => owner === bic)), bic).toBe(openingBalance + sumOf(entries));
  expect(sumIn(rows)).toBe(banks.length * openingBalance);
});
