import { expect, test } from "vitest";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { startSwarm } from "./testing/swarm.ts";

test("a file that waits at a cut-off validator does not settle after its copy was rejected", async () => {
  const swarm = await startSwarm({ seed: 1 });
  const names = swarm.nodes.map(({ name }) => name);
  const followed = swarm.stream(0, 1);
  const receipts = () => followed.blocks.flatMap(({ messages }) => messages.flatMap(({ codes }) => [...codes]));
  const unpaid = () => swarm.nodes[0]!.events.filter((event) => event.kind === "block-executed" && event.rejected > 0);
  const file = { id: "file", amount: 1_500_000_000 };

  swarm.network.partition([names.slice(0, 3), names.slice(3)]);
  const first = swarm.message(file);
  swarm.submit(3, first);
  await swarm.world.runFor(1_000);
  const copy = swarm.message(file);
  expect(copy).not.toEqual(first);
  swarm.submit(0, copy);
  await swarm.until(() => receipts().length === 1, 60_000);
  swarm.submit(0, swarm.message({ id: "cover", institution: 1, amount: 900_000_000, terms: { creditor: 0 } }));
  await swarm.until(() => receipts().length === 2, 60_000);

  swarm.network.heal();
  await swarm.until(() => unpaid().length === 2 || receipts().length === 3, 60_000);
  expect(receipts()).toEqual([receiptCode("insufficient-funds"), receiptCode("settled")]);
  swarm.submit(0, swarm.message({ ...file, id: "new attempt" }));
  await swarm.until(() => receipts().length === 3, 60_000);
  expect(receipts()[2]).toBe(receiptCode("settled"));
  followed.stop();
});
