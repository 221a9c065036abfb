/** Lets a request wait for its file's outcome. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { HELD } from "../chain/message-outcome.ts";
import { isDone } from "../store/message-state.ts";
import type { Caller } from "./authentication.ts";
import type { GatewayContext } from "./handler-context.ts";

/** Resolves when each payment of the file has a receipt and none is held, or after the time. Queues are not awaited. */
export async function awaitOutcome(
  { store, recent }: GatewayContext,
  caller: Caller,
  messageId: string,
  timeoutMs: number,
) {
  const signal = AbortSignal.timeout(timeoutMs);
  const end = performance.now() + timeoutMs;
  const file = await store.find(caller.index, messageId);
  if (file === undefined) return;
  while (!isDone(file.parts) && !signal.aborted) await recent.waitFor(recent.height + 1, signal);
  for (const [part, state] of file.parts.entries()) {
    // The holds of an older block may have ended before the recent ones.
    if (state.kind !== "settled" || state.height < recent.first) continue;
    const message = Buffer.from(state.adopted ?? file.messages[part]!.hash, "hex");
    for (const [at, code] of state.reasons.entries())
      if (code === HELD && !signal.aborted)
        await recent.awaitResolution(toHex(pendingId(message, at)), Math.max(0, end - performance.now()));
  }
}
