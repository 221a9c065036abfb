/** A validator's checkpoint recorded from a swarm in virtual time, after a change of epoch. */

import type { Failure } from "../../../protocol/checkpoint/errors.ts";
import type { SomeControls } from "../../../protocol/ledger/state/institutions/controls.ts";
import type { BackupPart } from "../../../validator/driver/service-interfaces.ts";
import { createSwarm, type Swarm } from "../../../validator/driver/testing/swarm.ts";
import { openDirectoryStore } from "../../stores/directory-store.ts";
import type { ObjectStore } from "../../stores/object-store.ts";
import { type ArchiveCounts, archiveTrails } from "../../trails/trail-archive.ts";
import type { ArchivePosition } from "../../trails/trail-source.ts";
import { withOpenVolume } from "../restore-rehearsal.ts";
import type { Source, SourcePart } from "../validator-checkpoint-reader.ts";
import { type WriteOptions, writeCheckpoint } from "../write.ts";

export interface RecordedCheckpoint {
  readonly chainId: string;
  readonly parts: readonly SourcePart[];
  readonly swarm: Swarm;
}

export interface RecordingOptions {
  readonly seed?: number;
  /** Number of payment messages before the checkpoint. */
  readonly messages?: number;
  /** Number of blocks after the checkpoint. */
  readonly replay?: number;
  readonly epochs?: number;
  /** Whether members keep audit trails. */
  readonly trails?: boolean;
  /** What governance sets for every bank before the checkpoint. */
  readonly controls?: SomeControls;
}

const interval = 8;

/** Runs four members until one of them has a proven checkpoint with later blocks. */
export async function recordCheckpoint(options: RecordingOptions = {}): Promise<RecordedCheckpoint> {
  const { seed = 1, messages = 12, replay = 4, epochs = 1, trails = false, controls } = options;
  const swarm = createSwarm({ seed, parameters: { checkpointInterval: interval }, trails });
  await swarm.startAll();
  const status = () => swarm.driver(0).services.status();
  for (let epoch = 0; epoch < epochs; epoch++) {
    const action = { kind: "set-parameters", parameters: { checkpointInterval: interval + epoch + 1 } } as const;
    await swarm.driver(0).services.submitGovernance(swarm.governance(epoch, action).bytes);
    await swarm.until(
      () => swarm.nodes.every((_, i) => swarm.driver(i).services.status().epoch === epoch + 1),
      120_000,
    );
  }
  if (controls)
    await swarm.driver(0).services.submitGovernance(swarm.governance(epochs, { kind: "set-controls", controls }).bytes);
  let sent = 0;
  for (; sent < messages; sent++) {
    swarm.submit(sent % 4, swarm.message({ id: `m${sent}`, payments: 5, institution: sent % 4 }));
    await swarm.until(() => swarm.settled(0) >= 5 * (sent + 1), 60_000);
  }
  const from = status().finalizedHeight;
  const moved = from + 3 * interval;
  // An idle chain makes few blocks, so payments continue, which also gives the later blocks content.
  while (status().executedHeight < moved) {
    swarm.submit(0, swarm.message({ id: `m${sent++}`, payments: 3 }));
    const before = status().executedHeight;
    await swarm.until(() => status().executedHeight > before, 60_000);
  }
  const parts: SourcePart[] = [];
  let done = false;
  const reading = (async () => {
    const backup = await swarm.driver(0).services.backup({ height: undefined, replay }, new AbortController().signal);
    if (backup.kind === "none") throw new Error(backup.reason);
    for await (const part of backup.parts) parts.push(toSourcePart(part));
  })().finally(() => {
    done = true;
  });
  while (!done) {
    swarm.submit(0, swarm.message({ id: `m${sent++}`, payments: 3 }));
    const before = status().executedHeight;
    await swarm.until(() => done || status().executedHeight > before, 60_000);
  }
  await reading;
  return { chainId: swarm.chain.chainId, parts, swarm };
}

/** Converts a part to its form after the transfer. */
export function toSourcePart(part: BackupPart): SourcePart {
  if (part.kind !== "head") return part.kind === "block" ? part : { ...part, content: part.content.slice() };
  const { height, genesis, proof, handovers, finalization, replayTo } = part;
  return { kind: "head", height, genesis, ...proof, handovers, lastFinalization: finalization, replayTo };
}

export function recordedSource(parts: readonly SourcePart[]): Source {
  return {
    name: "recorded",
    async *read() {
      yield* parts;
    },
  };
}

/** Writes the checkpoint that consists of these parts, checking it on a volume in the folder `scratch`. */
export function writeParts(
  parts: readonly SourcePart[],
  scratch: string,
  target: Pick<WriteOptions, "store" | "chainId" | "notBelow" | "anchor">,
) {
  const options = { ...target, height: 0, replay: 1, onProgress: () => {}, signal: new AbortController().signal };
  return withOpenVolume(scratch, (volume) => writeCheckpoint({ ...options, source: recordedSource(parts), volume }));
}

/** Writes a checkpoint and the audit trails to a folder, as to a store. */
export async function archiveCheckpoint(folder: string, scratch: string): Promise<Swarm> {
  const { chainId, parts, swarm } = await recordCheckpoint({ trails: true });
  const store = openDirectoryStore(folder);
  const written = await writeParts(parts, scratch, { store, chainId, notBelow: 0 });
  if (written.kind !== "written") throw new Error("no checkpoint was written");
  await archiveSwarmTrails(swarm, store);
  return swarm;
}

/** Stores what the store lacks of all nodes' audit trails. All nodes have to run. */
export async function archiveSwarmTrails(
  { nodes, chain: { chainId } }: Swarm,
  store: ObjectStore,
): Promise<ArchiveCounts> {
  await Promise.all(nodes.map((node) => node.store?.trail?.publish()));
  const trailSources = nodes.map((node, i) => ({
    name: `seat-${i}`,
    async *readTrail(known: ArchivePosition) {
      for await (const { bytes, ...file } of node.store?.trail?.read(known) ?? []) yield { ...file, content: bytes };
    },
  }));
  const onProblem = ({ message }: Failure) => {
    throw new Error(message);
  };
  return archiveTrails({ store, chainId, trailSources, onProblem, signal: new AbortController().signal });
}
