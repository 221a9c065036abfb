import { expect, test } from "vitest";
import { type Bank, createLoadTarget, seed } from "../../testing/load-target-fixture.ts";
import { startLoad } from "./load-generator.ts";

const able: Bank = { key: seed, funds: { EUR: 100 } };

test("a message for which there was no validator is not acknowledged", async () => {
  const target = createLoadTarget(able, able);
  const view = { ...target.view };
  const { promise: wasSentToNobody, resolve } = Promise.withResolvers<void>();
  let sent = 0;
  const load = await startLoad({ ...target, view }, 1, 1, async () => {
    // Every pod goes after the first message.
    view.links = [];
    if (++sent < 2) return;
    resolve();
    await new Promise(setImmediate);
  });
  await wasSentToNobody;
  await load.stop();
  expect([target.messages.length, load.acknowledged.size]).toEqual([1, 1]);
});
