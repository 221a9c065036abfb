/** Checks the audit trails of a hostile world: each must be complete, and the chain must vouch for it. */

import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { type AnchoredHead, createChainShown, headsIn } from "../../protocol/audit/chain.ts";
import { type TrailFiles, verifyTrail } from "../../protocol/audit/verify.ts";
import { createVouching } from "../../protocol/audit/vouched.ts";
import { anchorOf } from "../driver/testing/anchor.ts";
import type { Swarm } from "../driver/testing/swarm.ts";
import type { Violation } from "./history.ts";

interface Found {
  readonly node: number;
  /** Number of the trail on the volume. */
  readonly trail: number;
  readonly files: TrailFiles;
}

/** Checks the trails of these nodes, which must be running, after publishing them. */
export async function checkTrails(swarm: Swarm, nodes: readonly number[]): Promise<Violation | undefined> {
  const breaks = ({ node, trail }: Found, what: string): Violation => {
    return { rule: "audit trails", detail: `trail ${trail} of ${node}: ${what}`, at: swarm.world.now() };
  };
  const heads: AnchoredHead[] = [];
  const shown = createChainShown(anchorOf(swarm), (blocks) => heads.push(...headsIn(blocks)));
  const found: Found[] = [];
  await publishAll(swarm, nodes);
  for (const node of nodes) found.push(...(await trailsOf(swarm, node)));
  for (const each of found) {
    const { files } = each;
    const firstKey = files.read("first.key");
    const { damage } = verifyTrail({ files, firstKey, verifySignature: verifyEd25519, visit: shown.heed });
    if (damage) return breaks(each, damage.message);
  }
  shown.end();
  for (const each of found) {
    const vouching = createVouching(() => each.files);
    for (const head of heads)
      if (head.peerKey === swarm.nodes[each.node]?.name && head.trail === each.trail) vouching.heed(head);
    const { damage } = vouching.vouched();
    if (damage) return breaks(each, damage.message);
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

async function trailsOf({ nodes }: Swarm, node: number): Promise<readonly Found[]> {
  const disk = nodes[node]?.disk;
  if (!disk) return [];
  const trails = new Map<number, Map<string, Uint8Array>>();
  for (const path of disk.files().keys()) {
    const [, trail, name] = /^\/volume\/audit\/(\d{6})\/(.+)$/.exec(path) ?? [];
    if (trail === undefined || name === undefined) continue;
    const files = trails.get(Number(trail)) ?? new Map<string, Uint8Array>();
    trails.set(Number(trail), files);
    const file = await disk.open(path, { create: false });
    files.set(name, await file.read(0, await file.size()));
  }
  return [...trails].map(([trail, files]) => ({ node, trail, files: { read: (path) => files.get(path) } }));
}
