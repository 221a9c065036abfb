/** Gives the members of a restored chain their initial state, once the whole checkpoint has been checked. */

import { Code, ConnectError } from "@connectrpc/connect";
import { pause } from "../../lib/async/sleep.ts";
import type { RunOutcome } from "../../protocol/checkpoint/outcome.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/result.ts";
import { believe, type Opened, openManifest, readChunk } from "./check.ts";
import type { CheckpointConfig } from "./config.ts";
import type { Restorable } from "./source.ts";
import type { ObjectStore } from "./store.ts";
import { askingTime, type RunOptions, withVolume } from "./take.ts";

/** Delay before a validator is asked again that does not answer yet, ms. */
const retryMs = 500;

export interface RestoreOptions extends RunOptions {
  readonly members: readonly Restorable[];
}

/** Runs until every member has the state that `restore` in the configuration names. */
export async function restore(options: RestoreOptions): Promise<RunOutcome> {
  const { config, store, members, now } = options;
  const opened = await openFor(store, config);
  if (opened.kind === "failed") return { failure: whyOf(opened) };
  const believed = await withVolume(config, "restore", (volume) => believe(store, opened, volume));
  if (believed.kind === "failed") return { failure: whyOf(believed) };

  const waiting = new Set(members);
  let last = failed("NoSource", "no validator waits for a state");
  const over = askingTime(options);
  while (waiting.size > 0 && !over.aborted) {
    for (const member of [...waiting]) {
      // A large state from a slow store may take longer than all time for asking: what has begun goes on.
      let given = await give(store, opened, member, options.signal);
      // A member that restarted has lost what it got, and refuses the rest. It gets everything once more.
      if (given.kind === "failed" && given.reason === "Forged")
        given = await give(store, opened, member, options.signal);
      if (given.kind === "given") waiting.delete(member);
      else last = given;
      if (last.reason === "Forged") return { failure: whyOf(last) };
    }
    if (waiting.size > 0) await pause(retryMs, over);
  }
  if (waiting.size > 0) return { failure: whyOf(last) };
  const { manifest, digest } = opened;
  const { chainId, height, epoch, stateRoot } = manifest;
  const sizes = { chunks: manifest.state.length + manifest.keys.length, bytes: bytesOf(opened) };
  const described = { chainId, height, epoch, stateRoot, manifest: config.manifest ?? "", manifestDigest: digest };
  return { written: { ...described, ...sizes, completedAt: now() } };
}

/** Opens the configured manifest, and refuses any state other than the wanted one. */
async function openFor(store: ObjectStore, { chainId, manifest, manifestDigest, restore: wanted }: CheckpointConfig) {
  if (manifest === undefined || !wanted) return failed("NotFound", "the configuration does not say what to restore");
  const expected = { chainId, height: wanted.height };
  const named = await openManifest(store, manifest, { ...expected, digest: manifestDigest });
  // Without versions, another run for the same height replaces the manifest by one that proves the same state.
  const isReplaced = named.kind === "failed" && named.reason === "Corrupted";
  const opened = isReplaced ? await openManifest(store, manifest, expected) : named;
  if (opened.kind === "failed") return opened;
  const { height, stateRoot } = opened.manifest;
  if (height !== wanted.height || stateRoot !== wanted.stateRoot)
    return failed(
      "Forged",
      `the checkpoint is of height ${height} and root ${stateRoot}, not what the statement names`,
    );
  return opened;
}

type Given = { readonly kind: "given" } | Failure;

async function give(store: ObjectStore, { manifest }: Opened, member: Restorable, signal: AbortSignal): Promise<Given> {
  try {
    const standing = await member.standing(signal);
    if (standing === "runs") return { kind: "given" };
    if (standing === "waits-for-genesis") return failed("NoSource", `${member.name} has no genesis document yet`);
    let index = 0;
    for (const kind of ["state", "keys"] as const)
      for (const chunk of manifest[kind]) {
        const read = await readChunk(store, chunk);
        if (read.kind === "failed") return read;
        await member.provide(index++, { case: kind, value: read.bytes }, signal);
      }
    await member.provide(index, { case: "end", value: true }, signal);
    return { kind: "given" };
  } catch (error) {
    if (error instanceof StoreError) return failed(error.reason, error.message);
    const { code, rawMessage } = ConnectError.from(error);
    const reason = code === Code.FailedPrecondition ? "Forged" : "NoSource";
    if (!(error instanceof ConnectError)) throw error;
    return failed(reason, `${member.name}: ${rawMessage}`);
  }
}

const bytesOf = ({ manifest: { state, keys } }: Opened) => [...state, ...keys].reduce((sum, { size }) => sum + size, 0);
const whyOf = ({ reason, message }: Failure) => ({ reason, message });
