/** Sends the members of a restored chain their initial state, once all of it has been verified. */

import { Code, ConnectError } from "@connectrpc/connect";
import { sleep } from "../../lib/async/sleep.ts";
import { type Failure, failed } from "../../protocol/checkpoint/errors.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { startupReasons } from "../../validator/rpc/host-process-interface.ts";
import type { IdExport } from "../../validator/storage/remembered-ids/export.ts";
import { createRunDeadline, type RunOptions, toFailedOutcome } from "./backup-run.ts";
import { type ReplayOptions, withRestoredState } from "./replay.ts";
import type { RestoreTarget } from "./validator-checkpoint-reader.ts";

/** Delay before retrying a validator that is not responding yet. */
const retryMs = 500;

export interface RestoreOptions extends RunOptions, ReplayOptions {
  readonly members: readonly RestoreTarget[];
}

interface Content {
  readonly state: readonly Uint8Array[];
  readonly ids: IdExport;
}

/** Runs until every member has the state that `restore` in the configuration names. */
export async function restoreChain(options: RestoreOptions): Promise<RunOutcome> {
  const { restore } = options.config;
  if (!restore) return toFailedOutcome(failed("NotFound", "the configuration does not say what to restore"));
  return withRestoredState(options, restore, async ({ ledger, volume: { ids } }) => {
    await ids.checkpoint(restore.height);
    return sendToAll(options, { state: ledger.snapshot(), ids: ids.export(restore.height)! });
  });
}

async function sendToAll(options: RestoreOptions, content: Content): Promise<RunOutcome> {
  const waiting = new Set(options.members);
  let last = failed("NoSource", "no validator waits for a state");
  const deadline = createRunDeadline(options);
  while (waiting.size > 0 && !deadline.aborted) {
    for (const member of [...waiting]) {
      // A large state may outlast the deadline, so a transfer in progress is not aborted.
      let sent = await sendState(options, content, member);
      // A member that restarted has lost the earlier parts and rejects the rest. Resend everything once.
      if (sent.kind === "failed" && sent.reason === "Forged") sent = await sendState(options, content, member);
      if (sent.kind === "sent") waiting.delete(member);
      else last = sent;
      if (last.reason === "Forged") return toFailedOutcome(last);
    }
    if (waiting.size > 0) await sleep(retryMs, deadline);
  }
  return waiting.size > 0 ? toFailedOutcome(last) : {};
}

type SendResult = { readonly kind: "sent" } | Failure;

async function sendState(
  { config, signal }: RestoreOptions,
  { state, ids }: Content,
  member: RestoreTarget,
): Promise<SendResult> {
  try {
    const phase = await member.getPhase(signal);
    if (phase === "running") return { kind: "sent" };
    if (phase !== "restoring") return failed("NoSource", `${member.name} ${startupReasons[phase]}`);
    let index = 0;
    for (const value of state) await member.provideState(index++, { case: "state", value }, signal);
    for await (const value of ids.parts()) await member.provideState(index++, { case: "ids", value }, signal);
    await member.provideState(index, { case: "end", value: Buffer.from(config.restore?.recovery ?? "") }, signal);
    return { kind: "sent" };
  } catch (error) {
    if (!(error instanceof ConnectError)) throw error;
    return failed(
      error.code === Code.FailedPrecondition ? "Forged" : "NoSource",
      `${member.name}: ${error.rawMessage}`,
    );
  }
}
