import { expect, test } from "vitest";
import { createRandom } from "../../lib/random.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { findPayment } from "../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import { batchOf, message, testChain } from "../../protocol/ledger/testing/chain.ts";
import { receiveIds } from "../driver/catch-up/remembered-id-receiver.ts";
import { createSimDisk } from "../simulator/ports/sim-disk.ts";
import { openRememberedIds } from "./remembered-ids/remembered-ids.ts";
import { bytesFrom } from "./testing.ts";

test("a payment settles once around height 2^32, and its ids survive a restart and reach a peer certified", async () => {
  const disk = createSimDisk(createRandom(1));
  const options = { random: bytesFrom(createRandom(2)), idsInMemory: 64 };
  const ids = await openRememberedIds(disk, "/own", options);
  const from = 2 ** 32 - 3;
  const chain = testChain({}, { ids, from });
  const sent = [1, 2, 3, 4, 5].map((id) =>
    message(
      chain,
      `m${id}`,
      [id, id, 1].map((each) => ({ id: each, reference: each })),
    ),
  );
  for (const each of sent) expect(chain.execute([batchOf(each)]).messages).toMatchObject([{ settled: 1 }]);
  const { height } = chain.ledger.executed;

  const restarted = await openRememberedIds(disk, "/own", options);
  await restarted.restore(await ids.checkpoint(height));
  const peer = await openRememberedIds(disk, "/peer", options);
  const { staged } = peer;
  const above = 2 ** 32;
  const receiver = await receiveIds({ ...chain.ledger, forgotten: above }, { staged });
  for await (const part of restarted.export(height)!.parts()) expect(await receiver.add(part)).toBeUndefined();
  expect(await receiver.finish()).toBeUndefined();
  await staged.adopt();

  for (const [i, { records }] of sent.entries()) {
    const { reference } = readRecord(records, 0);
    const location = { height: from + 1 + i, position: 0, detail: 2 };
    expect(findPayment(restarted, 0, { reference })).toEqual(location);
    expect(findPayment(peer, 0, { reference })).toEqual(location.height > above ? location : undefined);
  }
});
