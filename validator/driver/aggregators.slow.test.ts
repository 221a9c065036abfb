/** Whole validators in a set with aggregators. */
import { expect, test } from "vitest";
import type { AuditRecord } from "../../protocol/audit/trail/record.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { aggregatorsOf } from "../../protocol/consensus/aggregation/aggregators.ts";
import { zeroDigest } from "../../protocol/consensus/types.ts";
import { sendVote } from "../simulator/strategies/strategy.ts";
import { startWithAttacker } from "./testing/byzantine.ts";
import { startSwarm } from "./testing/swarm.ts";

const options = { seed: 1, members: 17, parameters: { idleInterval: 100 } };

test.each([
  ["notarize", "aggregators"],
  ["finalize", "aggregators"],
  ["finalize", "other members"],
])("a member is convicted that sends %s and its contradiction to two different %s", async (kind, whom) => {
  let attacks = 0;
  const swarm = await startWithAttacker(
    (member) => ({
      onSend(message) {
        if (message.kind !== "vote" || message.vote.kind !== kind || attacks++ > 0) return;
        const { vote } = message;
        const drawn = aggregatorsOf(member.config, vote.view);
        const to = member.seats.filter((seat) => seat !== 3 && drawn.includes(seat) === (whom === "aggregators"));
        const other =
          kind === "notarize" ? { block: member.config.chainId } : { kind: "nullify" as const, block: zeroDigest };
        sendVote(member, to.slice(0, 1), vote);
        sendVote(member, to.slice(1, 2), { ...vote, ...other });
      },
    }),
    options,
  );
  const offenders = () =>
    swarm.nodes.flatMap(({ events }, node) =>
      node === 3 ? [] : events.filter((event) => event.kind === "equivocation"),
    );
  await swarm.until(() => attacks > 0, 5_000);
  await swarm.world.runFor(25);
  expect(offenders()[0]).toMatchObject({ offender: "seat-3" });
});

test("the audit trail has every consensus message that its member sent or received, and every member is live", async () => {
  const [wire, trail]: [string[], string[]] = [[], []];
  const note = (to: string[], direction: string, bytes: Uint8Array) => to.push(`${direction} ${toHex(bytes)}`);
  const swarm = await startSwarm({
    ...options,
    trails: true,
    store(node, store) {
      const logRecord = (record: AuditRecord) => {
        if (node === 0 && record.kind === "message") note(trail, record.direction, record.content);
        store.trail?.logRecord(record);
      };
      return Object.create(store, {
        trail: { value: Object.create(store.trail!, { logRecord: { value: logRecord } }) },
      });
    },
  });
  const { name } = swarm.nodes[0]!;
  swarm.network.tap((from, to, bytes) => {
    if (from === name || to === name) note(wire, from === name ? "sent" : "received", bytes);
    return bytes;
  });
  await swarm.world.runFor(1_200);
  const earlier = [...wire];
  await swarm.world.runFor(5);
  expect(earlier.length).toBeGreaterThan(100);
  expect(earlier.filter((message) => !trail.includes(message))).toEqual([]);
  expect(swarm.status(0).view).toBeGreaterThan(9);
  for (const node of swarm.nodes.keys()) expect(swarm.status(node).liveMembers).toHaveLength(17);
});
