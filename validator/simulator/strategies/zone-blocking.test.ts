import { expect, test } from "vitest";
import { decodeGossip } from "../../../protocol/codec/gossip.ts";
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { createSwarm, type Swarm } from "../../driver/testing/swarm.ts";
import { submitUntilSettled } from "../../driver/testing/swarm-helpers.ts";
import { createByzantineNetwork } from "../byzantine-network.ts";
import { zoneBlocking } from "./zone-blocking.ts";

test("a leader gets no batch ordered without its zone's certificate, and everything else settles", async () => {
  const seat = seatIndex(3);
  const swarm: Swarm = createSwarm({
    seed: 1,
    zones: [["EU"], [], [], ["EU"]],
    port(node, port) {
      if (node !== seat) return port;
      return createByzantineNetwork(port, zoneBlocking, {
        seat,
        seats: [...swarm.nodes.keys()].map(seatIndex),
        faulty: [seat],
        names: swarm.nodes.map(({ name }) => name),
        config: swarm.genesisConfig,
        signers: swarm.signersOf(seat),
        random: swarm.world.random,
        attacked() {},
      });
    },
  });
  const forged = new Set<string>();
  swarm.network.tap((_from, _to, bytes) => {
    const read = decodeGossip(bytes);
    const block = read.kind === "ok" && read.value.kind === "proposal" ? read.value.proposal.block : undefined;
    if (block?.body.batches.some(({ zone }) => zone !== "")) forged.add(block.hash);
    return bytes;
  });
  await swarm.startAll();
  const zoned = { id: "eu", zone: 1, private: "Erika Mustermann" };
  swarm.submit(0, swarm.message(zoned), swarm.privateOf(zoned));
  await swarm.until(() => forged.size >= 2 || swarm.settled(1) > 0, 30_000);
  await submitUntilSettled(swarm, 1, "other", 10);
  expect(forged.size).toBeGreaterThan(0);
  expect(swarm.settled(1)).toBe(10);
});
