/** Sends the members of a restored chain their initial state, once the whole checkpoint has been verified. */

import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import { sleep } from "../../lib/async/sleep.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/errors.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { startupReasons } from "../../validator/rpc/host-process-interface.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { createRunDeadline, type RunOptions, toFailedOutcome } from "./backup-run.ts";
import type { CheckpointConfig } from "./config.ts";
import { withScratchVolume } from "./restore-rehearsal.ts";
import type { RestoreTarget } from "./validator-checkpoint-reader.ts";
import { type OpenedManifest, openManifest, readChunk, verifyStoredCheckpoint } from "./verify.ts";

/** Delay before retrying a validator that is not responding yet. */
const retryMs = 500;

export interface RestoreOptions extends RunOptions {
  readonly members: readonly RestoreTarget[];
}

/** Runs until every member has the state that `restore` in the configuration names. */
export async function restoreChain(options: RestoreOptions): Promise<RunOutcome> {
  const { config, store, members, now } = options;
  const opened = await openRestoreManifest(store, config, config.restore);
  if (opened.kind === "failed") return toFailedOutcome(opened);
  const scratch = join(config.scratch, "restore");
  const verified = await withScratchVolume(scratch, (volume) => verifyStoredCheckpoint(store, opened, volume));
  if (verified.kind === "failed") return toFailedOutcome(verified);

  const waiting = new Set(members);
  let last = failed("NoSource", "no validator waits for a state");
  const deadline = createRunDeadline(options);
  while (waiting.size > 0 && !deadline.aborted) {
    for (const member of [...waiting]) {
      // A large state from a slow store may outlast the deadline, so a transfer in progress is not aborted.
      let sent = await sendState(options, opened, member);
      // A member that restarted has lost the earlier parts and rejects the rest. Resend everything once.
      if (sent.kind === "failed" && sent.reason === "Forged") sent = await sendState(options, opened, member);
      if (sent.kind === "sent") waiting.delete(member);
      else last = sent;
      if (last.reason === "Forged") return toFailedOutcome(last);
    }
    if (waiting.size > 0) await sleep(retryMs, deadline);
  }
  if (waiting.size > 0) return toFailedOutcome(last);
  const { manifest, digest } = opened;
  const { chainId, height, epoch, stateRoot } = manifest;
  const sizes = { chunks: manifest.state.length + manifest.ids.length, bytes: stateBytesOf(opened) };
  const described = { chainId, height, epoch, stateRoot, manifest: config.manifest ?? "", manifestDigest: digest };
  return { written: { ...described, ...sizes, completedAt: now() } };
}

/** Opens the configured manifest, and refuses any state other than the wanted one. */
export async function openRestoreManifest(
  store: ObjectStore,
  { chainId, manifest, manifestDigest }: CheckpointConfig,
  wanted: { readonly height: number; readonly stateRoot: string } | undefined,
) {
  if (manifest === undefined) return failed("NotFound", "the configuration names no manifest");
  if (!wanted) return failed("NotFound", "the configuration does not say what to restore");
  const expected = { chainId, height: wanted.height };
  const named = await openManifest(store, manifest, { ...expected, digest: manifestDigest });
  // Without versions, another run for the same height replaces the manifest by one that proves the same state.
  const isReplaced = named.kind === "failed" && named.reason === "Corrupted";
  const opened = isReplaced ? await openManifest(store, manifest, expected) : named;
  if (opened.kind === "failed") return opened;
  const { height, stateRoot } = opened.manifest;
  if (height === wanted.height && stateRoot === wanted.stateRoot) return opened;
  return failed("Forged", `the checkpoint is of height ${height} and root ${stateRoot}, not what the statement names`);
}

type SendResult = { readonly kind: "sent" } | Failure;

async function sendState(
  { store, config, signal }: RestoreOptions,
  { manifest }: OpenedManifest,
  member: RestoreTarget,
): Promise<SendResult> {
  try {
    const phase = await member.getPhase(signal);
    if (phase === "running") return { kind: "sent" };
    if (phase !== "restoring") return failed("NoSource", `${member.name} ${startupReasons[phase]}`);
    let index = 0;
    for (const kind of ["state", "ids"] as const)
      for (const chunk of manifest[kind]) {
        const read = await readChunk(store, chunk);
        if (read.kind === "failed") return read;
        await member.provideState(index++, { case: kind, value: read.bytes }, signal);
      }
    await member.provideState(index, { case: "end", value: Buffer.from(config.restore?.recovery ?? "") }, signal);
    return { kind: "sent" };
  } catch (error) {
    if (error instanceof StoreError) return failed(error.reason, error.message);
    if (!(error instanceof ConnectError)) throw error;
    return failed(
      error.code === Code.FailedPrecondition ? "Forged" : "NoSource",
      `${member.name}: ${error.rawMessage}`,
    );
  }
}

const stateBytesOf = ({ manifest: { state, ids } }: OpenedManifest) =>
  [...state, ...ids].reduce((sum, { size }) => sum + size, 0);
