import { describe, expect, test } from "vitest";
import { decodeSigned, encodeSigned } from "../../../protocol/codec/peer-requests.ts";
import type { Vote } from "../../../protocol/consensus/types.ts";
import { seatIndex, view, zeroDigest } from "../../../protocol/consensus/types.ts";
import type { SimDisk } from "../../simulator/ports/sim-disk.ts";
import type { Network } from "../io-interfaces.ts";
import { createSwarm, type Swarm } from "../testing/swarm.ts";

const subject = 2;
const parameters = { idleInterval: 50 };
const height = (swarm: Swarm, node: number) => swarm.status(node).finalizedHeight;
const votesOf = (swarm: Swarm) => swarm.nodes[subject]?.events.filter(({ kind }) => kind === "vote-cast").length ?? 0;

/** Runs four validators and returns a copy of one's volume that is some blocks old. */
async function takeStaleCopy(swarm: Swarm): Promise<SimDisk> {
  await swarm.startAll();
  await swarm.until(() => height(swarm, subject) >= 3, 10_000);
  const copy = swarm.nodes[subject]!.disk.copy();
  await swarm.until(() => height(swarm, subject) >= 8, 10_000);
  return copy;
}

function restoreCopy(swarm: Swarm, copy: SimDisk): void {
  swarm.nodes[subject]!.disk = copy;
  copy.crash(() => 0);
}

describe("a volume that was restored from an old copy", () => {
  async function expectRetired(swarm: Swarm, votes: number): Promise<void> {
    await swarm.until(() => swarm.nodes[subject]?.retired !== "", 10_000);
    expect(swarm.nodes[subject]?.retired).toMatch(/it was put back from an old copy/);
    expect(votesOf(swarm)).toBe(votes);
    await expect(swarm.start(subject)).rejects.toThrow("outdated");
  }

  test("is detected from its peers' records before it signs anything, and retired permanently", async () => {
    const swarm = createSwarm({ seed: 1, parameters });
    const copy = await takeStaleCopy(swarm);
    swarm.crash(subject);
    restoreCopy(swarm, copy);
    const votes = votesOf(swarm);
    await swarm.start(subject);
    await expectRetired(swarm, votes);
    const before = height(swarm, 0);
    await swarm.until(() => height(swarm, 0) > before + 2, 10_000);
  });

  test("is detected after all have lost power, by the certificates in their logs", async () => {
    const swarm = createSwarm({ seed: 2, parameters });
    const copy = await takeStaleCopy(swarm);
    for (const node of swarm.nodes.keys()) swarm.crash(node);
    restoreCopy(swarm, copy);
    const votes = votesOf(swarm);
    await swarm.startAll();
    await expectRetired(swarm, votes);
  });
});

describe("an intact volume signs again", () => {
  /** Restarts the subject while the Byzantine members answer its request with `reply`. */
  async function restarted(
    reply: (swarm: Swarm) => Promise<Uint8Array>,
    byzantineNodes: readonly number[],
  ): Promise<Swarm> {
    const port = (node: number, inner: Network): Network => ({
      ...inner,
      onRequest: (handler) =>
        inner.onRequest((from, protocol, bytes) =>
          protocol === "fetch-signed" && byzantineNodes.includes(node) ? reply(swarm) : handler(from, protocol, bytes),
        ),
    });
    const swarm: Swarm = createSwarm({ seed: 3, parameters, port });
    await takeStaleCopy(swarm);
    swarm.crash(subject);
    await swarm.start(subject);
    const votes = votesOf(swarm);
    await swarm.until(() => votesOf(swarm) > votes + 3, 5_000);
    return swarm;
  }

  test("soon, although its first requests are lost", async () => {
    let lost = 0;
    const isLost = (swarm: Swarm) => votesOf(swarm) > 0 && lost++ < 3;
    await restarted((swarm) => (isLost(swarm) ? new Promise(() => {}) : Promise.resolve(encodeSigned([]))), [0, 1, 3]);
    expect(lost).toBeGreaterThan(3);
  });

  test("whatever a Byzantine member claims that it signed", async () => {
    let claims = 0;
    const swarm = await restarted(
      async ({ genesisConfig: { epoch }, signersOf, genesisConfig }) => {
        const ballot = { kind: "nullify", epoch, view: view(9_999), block: zeroDigest } as const;
        const signature = signersOf(3).signBallot(genesisConfig, ballot);
        const vote: Vote = { ...ballot, signer: seatIndex(subject), signature };
        const certificate = {
          ...ballot,
          signers: [0, 1, subject].map(seatIndex),
          signature: Buffer.concat([signature, signature, signature]),
        };
        const reply = encodeSigned([
          { kind: "vote", vote },
          { kind: "certificate", certificate },
        ]);
        if (decodeSigned(reply).kind === "ok") claims += 1;
        return reply;
      },
      [3],
    );
    // Three members ask at their first start, and the subject again after its restart.
    expect(claims).toBeGreaterThan(3);
    expect(swarm.nodes[subject]?.retired).toBe("");
  });

  test("only after a quorum has answered: an error is no answer", async () => {
    let refusals = 0;
    const refuse = (swarm: Swarm) => votesOf(swarm) > 0 && refusals++ < 9;
    await restarted(
      (swarm) => (refuse(swarm) ? Promise.reject(new Error("busy")) : Promise.resolve(encodeSigned([]))),
      [0, 1, 3],
    );
    expect(refusals).toBeGreaterThan(10);
  });
});
