import { expect, test } from "vitest";
import type { Gateway } from "./gateway.ts";
import { untilSettled } from "./graceful-shutdown.ts";

test("a gateway that stops waits for no outcome that nobody can tell it, and no longer than it may", async () => {
  const waiting = { files: { hasOpen: () => true }, intake: { height: 0, taken: 1 } } as unknown as Gateway;
  const { signal } = new AbortController();
  await expect(untilSettled({ ...waiting, notReady: () => "too few validators" }, signal)).resolves.toBeUndefined();
  const late = AbortSignal.timeout(1);
  await expect(untilSettled({ ...waiting, notReady: () => undefined }, late)).resolves.toBeUndefined();
});
