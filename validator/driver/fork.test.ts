/**
 * One Byzantine member among four, slow links, and a member that was partitioned. That member nullifies a view,
 * installs the Byzantine member's checkpoint of the same epoch, and receives that view's notarization. If it forgot its
 * own votes, it would finalize the view for one side while the other side continues a different chain.
 */
import { expect, test } from "vitest";
import { encodeBlock, sealBlock } from "../../protocol/codec/block.ts";
import { decodeGossip, encodeGossip, type Gossip } from "../../protocol/codec/gossip.ts";
import {
  decodeBlocks,
  decodeFetchBlocks,
  encodeBlocks,
  encodeFetchBlocks,
} from "../../protocol/codec/peer-requests.ts";
import type { Ballot, Certificate, Digest, Proposal, Vote } from "../../protocol/consensus/types.ts";
import { height, seatIndex, zeroDigest } from "../../protocol/consensus/types.ts";
import { memberKeys } from "../../protocol/crypto/bls.ts";
import { signProposal } from "../../protocol/crypto/proposal-verification.ts";
import { assembleCertificate } from "../../protocol/crypto/quorum-certificate-verification.ts";
import type { SimNetworkPort } from "../simulator/ports/sim-network.ts";
import type { Network } from "./io-interfaces.ts";
import { createSwarm } from "./testing/swarm.ts";

const [a, b, behind, byzantine] = [0, 1, 2, 3] as const;

test("a member that installs a checkpoint does not finalize a view that it nullified: there is one block at each height", async () => {
  const finals = [a, b, behind].map(() => new Map<number, Digest>());
  const signedByBehind: string[] = [];
  /** Votes received by the Byzantine member, by ballot and seat. */
  const receivedVotes = new Map<string, Map<number, Vote>>();
  const certified = new Set<string>();
  let byzantinePort: SimNetworkPort;
  let isPartitioned = false;
  let attack: Proposal | undefined;
  let notarization: Certificate | undefined;
  let serves = false;
  let moved = false;

  const swarm = createSwarm({
    seed: 1,
    parameters: { checkpointInterval: 6, maxTimeout: 1_000 },
    port: (node, port) => (node === byzantine ? wrapByzantinePort(port) : port),
    observe(node, event) {
      if (event.kind === "block-final" && node !== byzantine) finals[node]?.set(event.height, event.block);
      if (node !== behind) return;
      if (event.kind === "vote-cast" && event.view === attack?.block.header.view) signedByBehind.push(event.vote);
      if (event.kind !== "catch-up" || event.source !== "checkpoint") return;
      moved = true;
      swarm.world.schedule(5, showNotarization);
    },
  });
  const names = swarm.nodes.map(({ name }) => name);
  const keys = memberKeys(swarm.genesisConfig);
  const send = (to: number, message: Gossip) => byzantinePort.send(names[to] ?? "", encodeGossip(message));
  const link = (x: number, y: number, up: boolean) => {
    swarm.network.link(names[x] ?? "", names[y] ?? "", { up });
    swarm.network.link(names[y] ?? "", names[x] ?? "", { up });
  };
  const nameOf = ({ kind, view, block }: Ballot) => `${kind} ${view} ${block}`;
  const signVote = ({ kind, epoch, view, block }: Ballot): Vote => {
    const ballot = { kind, epoch, view, block };
    const signature = swarm.signersOf(byzantine).signBallot(swarm.genesisConfig, ballot);
    return { ...ballot, signer: seatIndex(byzantine), signature };
  };

  /** Returns a certificate of the Byzantine member's vote and those received from these seats, once. */
  function certify(ballot: Ballot, from: readonly number[]): Certificate | undefined {
    const known = receivedVotes.get(nameOf(ballot));
    const others = from.flatMap((seat) => known?.get(seat) ?? []);
    if (others.length < from.length || certified.has(nameOf(ballot))) return undefined;
    certified.add(nameOf(ballot));
    const { kind, epoch, view, block } = ballot;
    const made = assembleCertificate(keys, { kind, epoch, view, block }, [...others, signVote(ballot)]);
    return made.kind === "assembled" ? made.certificate : undefined;
  }

  /** Votes for both sides, once the Byzantine member's block was shown to two members. */
  function voteForBothSides(from: number, message: Gossip): void {
    if (message.kind !== "vote") return;
    const { vote } = message;
    receivedVotes.set(nameOf(vote), (receivedVotes.get(nameOf(vote)) ?? new Map()).set(from, vote));
    if (!attack) return;
    const { epoch, view } = attack.block.header;
    const shown = { epoch, view, block: attack.block.hash };
    const notarized = certify({ kind: "notarize", ...shown }, [a, b]);
    if (notarized) {
      notarization = notarized;
      send(a, { kind: "certificate", certificate: notarized });
    }
    const skipped = certify({ kind: "nullify", epoch, view, block: zeroDigest }, [b, behind]);
    if (skipped) {
      for (const to of [b, behind]) send(to, { kind: "certificate", certificate: skipped });
      // A message of a later epoch makes the member ask for what it misses, and it is given a checkpoint.
      const later = signVote({ kind: "nullify", epoch: (epoch + 1) as typeof epoch, view, block: zeroDigest });
      swarm.world.schedule(30, () => {
        serves = true;
        send(behind, { kind: "vote", vote: later });
      });
    }
    const final = certify({ kind: "finalize", ...shown }, [a, behind]);
    if (final) send(a, { kind: "certificate", certificate: final });
  }

  function showNotarization(): void {
    if (!attack || !notarization) return;
    const { epoch, parentView: view, parent: block } = attack.block.header;
    const parent = certify({ kind: "notarize", epoch, view, block }, [a, b]);
    for (const certificate of [parent, notarization])
      if (certificate) send(behind, { kind: "certificate", certificate });
  }

  /** Shows the Byzantine member's block to only two members, while the links between the others are slow. */
  function beginAttack({ block: { header, body }, finalization }: Proposal): void {
    const { bodyHash: _, reveal, ...rest } = header;
    const block = sealBlock(rest, body, reveal);
    attack = signProposal(swarm.signersOf(byzantine).peer, swarm.genesisConfig, { block, finalization });
    swarm.nodes[byzantine]?.store?.keep({ kind: "block", block });
    link(a, b, false);
    link(a, behind, false);
    link(b, behind, false);
    for (const to of [a, b]) send(to, { kind: "proposal", proposal: attack });
  }

  function wrapByzantinePort(port: SimNetworkPort): Network {
    byzantinePort = port;
    return {
      ...port,
      broadcast(bytes) {
        if (attack) return;
        const read = decodeGossip(bytes);
        const message = read.kind === "ok" ? read.value : undefined;
        const at = message?.kind === "proposal" ? message.proposal.block.header.height : 0;
        if (message?.kind === "proposal" && at > 14 && at % 6 !== 1) return beginAttack(message.proposal);
        // The member that is behind receives notarizations and follows the views, but receives nothing about finality.
        const ends =
          message?.kind === "proposal" || (message?.kind === "certificate" && message.certificate.kind === "finalize");
        if (!isPartitioned || !ends) return port.broadcast(bytes);
        for (const to of [a, b]) port.send(names[to] ?? "", bytes);
      },
      onBroadcast: (handler) =>
        port.onBroadcast((from, bytes) => {
          const read = decodeGossip(bytes);
          if (read.kind === "ok") voteForBothSides(names.indexOf(from), read.value);
          if (!attack) handler(from, bytes);
        }),
      onRequest: (handler) =>
        port.onRequest(async (from, protocol, bytes) => {
          if (names.indexOf(from) !== behind || protocol !== "fetch-blocks") return handler(from, protocol, bytes);
          if (!serves) throw new Error("later");
          const request = decodeFetchBlocks(bytes);
          if (request.kind !== "ok" || request.value.tip !== undefined || moved) return handler(from, protocol, bytes);
          // Sends only the checkpoint's own block; the others come after it.
          if (request.value.above > (finals[behind]?.size ?? 0) + 1)
            return handler(from, protocol, encodeFetchBlocks({ ...request.value, limit: 1 }));
          const reply = decodeBlocks(await handler(from, protocol, bytes));
          if (reply.kind !== "ok") throw new Error("later");
          const blocks = reply.value.blocks.map(encodeBlock);
          return encodeBlocks({ ...reply.value, blocks, lowestHeight: height(1e6) });
        }),
    };
  }

  await swarm.startAll();
  await swarm.until(() => (finals[behind]?.size ?? 0) >= 3, 20_000);
  isPartitioned = true;
  for (const x of [a, b]) link(x, behind, false);
  // A single member's claim that old blocks are pruned is not trusted, so the member may never install a checkpoint.
  await swarm.world.until(() => moved, 5_000);
  await swarm.world.until(() => false, 200);
  expect(signedByBehind).not.toEqual(expect.arrayContaining(["nullify", "finalize"]));
  // The core does not ask for these signatures either.
  expect(swarm.nodes[behind]?.events.filter(({ kind }) => kind === "signing-refused")).toEqual([]);

  swarm.network.heal();
  const reached = Math.max(...finals.flatMap((blocks) => [...blocks.keys()])) + 3;
  await swarm.until(() => finals.every((blocks) => Math.max(...blocks.keys()) > reached), 30_000);
  for (const [at, block] of finals[a] ?? [])
    for (const other of finals) expect(other.get(at) ?? block, `height ${at}`).toBe(block);
});
