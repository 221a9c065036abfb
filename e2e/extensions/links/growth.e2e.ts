/** What holds for links and moved banks once a hub has grown. */

import { expect } from "vitest";
import { connectValidator } from "../../../client/connect.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { tlsSubjectOf } from "../../../operator/objects/names.ts";
import { buildPacketMessage, stalePacketCode } from "../../../protocol/codec/link-packet.ts";
import { messageHeaderLength, recordLength } from "../../../protocol/codec/payment-message.ts";
import type { Digest } from "../../../protocol/consensus/types.ts";
import { readPacket } from "../../../protocol/ledger/links/packet.ts";
import { linksSchema } from "../../../protocol/ledger/state/links/state.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { SubmitResponse_Outcome } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { centsOf } from "../../../testkit/bank/own-books.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";
import {
  entryAt,
  expectNoDuplicates,
  grown,
  link,
  moved,
  shards,
  signed,
  started,
  validatorOf,
} from "./growing-hub.ts";
import { transfer } from "./market.ts";

scenario("a suspension reaches every shard", async () => {
  await grown();
  const { swarms } = await started();
  const shows = (chain: string, suspended: boolean) =>
    eventually(async () => expect(await entryAt(chain, singapore)).toMatchObject({ suspended }));
  const suspending = swarms.govern("hub", { kind: "suspend-institution", bic: singapore });
  await shows("hub", true);
  const watch = startStopwatch();
  await Promise.all(shards.map((name) => shows(name, true)));
  const { ms, scaledMs } = watch();
  await suspending;
  await swarms.govern("hub", { kind: "resume-institution", bic: singapore });
  await Promise.all(shards.map((name) => shows(name, false)));
  recordBound("extensions/suspension-reaches-shards", scaledMs);
  return `${Math.round(ms)} ms by the wall clock`;
});

scenario("a forged, a misaddressed and a replayed packet get a clear error and change nothing", async () => {
  await grown();
  const { swarms, market } = await started();
  await using stack = new AsyncDisposableStack();
  const tls = await swarms.hub.issue(tlsSubjectOf("hub", swarms.hub.namespace, "relayer"));
  const asRelayer = (name: string) =>
    stack.use(connectValidator(swarms.chain(name).validator(0).url, { tls: () => tls })).settlement;
  const [hub, p1, p2] = [asRelayer("hub"), asRelayer("p1"), asRelayer("p2")];
  /** Reads a chain's end of a link, after whatever it had accepted has settled. */
  async function endAt(chain: typeof hub, name: string) {
    const { height } = await chain.getLinks({});
    return eventually(async () => {
      await chain.requestBlocks({});
      const answer = await chain.getLinks({ name, withTotals: true });
      expect(answer.height).toBeGreaterThan(height + 3n);
      return linksSchema.parse(JSON.parse(answer.links)).all[0]!;
    });
  }
  const credited = async () => (await Promise.all([endAt(hub, "p2"), endAt(p1, "p1")])).map((end) => end.received);
  await swarms.relayer("p2").hold();
  stack.defer(() => swarms.relayer("p2").release());
  await market.pay(transfer({ from: newYork, to: singapore, cents: 700 }));
  const before = await credited();
  const { peer } = await endAt(hub, "p2");
  const { packet, totals } = await eventually(async () => {
    const { message } = await p2.getPacket({ name: "p2", fromEpoch: BigInt(peer.epoch) });
    const bytes = Buffer.from(message.subarray(messageHeaderLength + recordLength));
    const read = readPacket(bytes);
    if (read.kind !== "packet" || read.outbox.totals === before[0]) throw new Error("no packet has the payment");
    return { packet: bytes, totals: read.outbox.totals };
  });
  const submit = (chain: typeof hub, name: string, bytes: Uint8Array) =>
    chain.submit({ message: buildPacketMessage(swarms.chain(name).status()?.chainId as Digest, bytes) });
  const refusal = (reasonCode: string, words: string) => ({ reasonCode, reason: expect.stringContaining(words) });

  const forged = Buffer.from(packet);
  forged.write(totals.startsWith("1") ? "2" : "1", packet.indexOf(`"${totals}"`) + 1);
  expect(await submit(hub, "hub", forged)).toMatchObject(refusal("DS17", "not under its header's root"));
  expect(await submit(p1, "p1", packet)).toMatchObject(refusal("DS17", "it is for chain"));
  await expect(submit(await validatorOf("hub"), "hub", packet), "a gateway is no relayer").rejects.toThrow(
    "relay packets",
  );
  expect(await credited()).toEqual(before);

  expect(await submit(hub, "hub", packet)).toMatchObject({ outcome: SubmitResponse_Outcome.ACCEPTED });
  const after = await credited();
  expect(after[0]).not.toBe(before[0]);
  expect(await submit(hub, "hub", packet)).toMatchObject(refusal(stalePacketCode, "has taken a packet of height"));
  expect(await credited()).toEqual(after);
  await market.expectPaidOnce();
});

scenario("after the move, neither reference pays again at either gateway", async () => {
  await moved();
  await expectNoDuplicates();
});

scenario("own books agree with the statements after the move", async () => {
  await moved();
  await (await started()).market.expectStatements();
});

// The last one, since the banks' books do not expect a waiting payment to end.
scenario("a waiting payment keeps a bank from moving, and an overdraft moves with it", async () => {
  const { swarms, market } = await started();
  const account = async () => (await swarms.chain("hub").bank(stockholm).get("/accounts")).accounts[0];
  const date = utcDayOf(Date.now() + 2 * dayMs);
  const scheduled = transfer({ from: stockholm, to: newYork, cents: 100 }, (file) =>
    writeFile({ ...file, payments: file.payments!.map((payment) => ({ ...payment, date })) }),
  );
  await market.office(stockholm).send(scheduled.xml, 0);
  await swarms.govern("hub", { kind: "relimit", institution: stockholm, currency: "EUR", debitCap: "5.00" });
  await eventually(async () => expect(await account()).toMatchObject({ debitCap: "5.00" }));
  await market.pay(transfer({ from: stockholm, to: newYork, cents: centsOf((await account()).balance) + 500 }));
  await market.expectPaidOnce();
  const { code, stderr } = await swarms.hub.cli("link", "move", swarms.chain("hub").name, stockholm, "--to", "p2");
  expect([code, (await entryAt("hub", stockholm))?.moves], stderr).toEqual([4, 0]);
  expect(stderr).toContain(`${stockholm} has waiting payments`);

  await link(0, "move", stockholm, "--to", "p2", "--reject-waiting", ...signed);
  const overdrawn = { balance: "-5.00", inTransit: "0.00", available: "0.00" };
  await eventually(async () => expect(await account()).toMatchObject(overdrawn));
});
