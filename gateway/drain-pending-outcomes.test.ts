import { expect, test } from "vitest";
import { awaitPendingOutcomes } from "./drain-pending-outcomes.ts";
import type { Gateway } from "./gateway.ts";

test("shutdown does not wait for outcomes without a quorum, or beyond the grace period", async () => {
  const waiting = { files: { hasOpen: () => true }, store: { height: 0, appliedHeight: 1 } } as unknown as Gateway;
  const { signal } = new AbortController();
  await expect(
    awaitPendingOutcomes({ ...waiting, notReady: () => "too few validators" }, signal),
  ).resolves.toBeUndefined();
  const late = AbortSignal.timeout(1);
  await expect(awaitPendingOutcomes({ ...waiting, notReady: () => undefined }, late)).resolves.toBeUndefined();
});
