/** Checks the audit trails of a run: each must be complete and anchored in the chain. */

import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { openTrialKey } from "../../protocol/audit/testing/trails.ts";
import { createAnchorCheck } from "../../protocol/audit/trail/anchor-check.ts";
import { type AnchoredHead, collectAnchoredHeads, createChainReader } from "../../protocol/audit/trail/final-blocks.ts";
import { type TrailFiles, verifyTrail } from "../../protocol/audit/trail/verification.ts";
import type { Swarm } from "../driver/testing/swarm.ts";
import { anchorOf } from "../driver/testing/trust-anchor.ts";
import type { Violation } from "./run-history-types.ts";

interface NodeTrail {
  readonly node: number;
  /** Number of the trail on the volume. */
  readonly trail: number;
  readonly files: TrailFiles;
}

/** Checks the trails of these nodes, which must be running, after publishing them. */
export async function checkTrails(swarm: Swarm, nodes: readonly number[]): Promise<Violation | undefined> {
  const toViolation = ({ node, trail }: NodeTrail, what: string): Violation => {
    return { rule: "audit trails", detail: `trail ${trail} of ${node}: ${what}`, at: swarm.world.now() };
  };
  const heads: AnchoredHead[] = [];
  const chainReader = createChainReader(anchorOf(swarm), (blocks) => heads.push(...collectAnchoredHeads(blocks)));
  const found: NodeTrail[] = [];
  await publishAll(swarm, nodes);
  for (const node of nodes)
    for (const [trail, files] of await readTrails(swarm, node))
      found.push({ node, trail, files: { read: (path) => files.get(path) } });
  for (const each of found) {
    const { files } = each;
    const firstKey = openTrialKey(files.read("first.key"));
    const { damage } = verifyTrail({ files, firstKey, verifySignature: verifyEd25519, visit: chainReader.addRecord });
    if (damage) return toViolation(each, damage.message);
  }
  chainReader.end();
  for (const each of found) {
    const anchorCheck = createAnchorCheck(() => each.files);
    for (const head of heads)
      if (head.peerKey === swarm.nodes[each.node]?.name && head.trail === each.trail) anchorCheck.addHead(head);
    const { damage } = anchorCheck.finish();
    if (damage) return toViolation(each, damage.message);
  }
  return undefined;
}

/** Publishes all trails while virtual time passes for the disks. */
async function publishAll(swarm: Swarm, nodes: readonly number[]): Promise<void> {
  let done = false;
  const publishing = Promise.all(nodes.map((node) => swarm.nodes[node]?.store?.trail?.publish())).finally(() => {
    done = true;
  });
  // Both are awaited together, so that a disk error during the run fails this seed and not the process.
  await Promise.all([publishing, swarm.until(() => done, 60_000)]);
}

/** Returns the files of each trail on a node's volume, by the trail's number. */
export async function readTrails({ nodes }: Swarm, node: number) {
  const { disk } = nodes[node]!;
  const trails = new Map<number, Map<string, Uint8Array>>();
  for (const path of disk.files().keys()) {
    const [, trail, name] = /^\/volume\/audit\/(\d{6})\/(.+)$/.exec(path) ?? [];
    if (trail === undefined || name === undefined) continue;
    const files = trails.get(Number(trail)) ?? new Map<string, Uint8Array>();
    trails.set(Number(trail), files);
    const file = await disk.open(path, { create: false });
    files.set(name, await file.read(0, await file.size()));
  }
  return trails;
}
