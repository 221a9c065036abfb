import { expect, test } from "vitest";
import type { Action } from "../../protocol/ledger/state/governance/action.ts";
import { banksAt, LinkedChains } from "../../protocol/ledger/testing/linked-chains.ts";
import { failed } from "../cluster/api-error-messages.ts";
import { exitCodes } from "../output/exit-codes.ts";
import { checkWrittenLink } from "./written-link.ts";

const start = () => new LinkedChains(["p"], banksAt(["p"], 100));

function check(linked: LinkedChains, at: string, action: Action) {
  const { chainId, links } = linked.ledger(at).state;
  return checkWrittenLink(action, async () => ({ kind: "links", chainId, links }));
}

test.each([
  ["hub", "p"],
  ["p", "hub"],
])("after a restore of %s, %s is not made to trust it by hand", async (restored, other) => {
  const linked = start();
  const trust = () => check(linked, other, { kind: "set-link", name: "p", peer: linked.peer(restored) });
  expect(await trust()).toBeUndefined();
  linked.checkpoint(restored)();
  expect(await trust()).toMatchObject({ code: exitCodes.refused, reason: expect.stringContaining("swarm link renew") });
});

test("a new link and a credit pass, and a chain that cannot be read lets no other chain be named", async () => {
  const linked = start();
  const silent = failed(exitCodes.unreachable, "no answer");
  const opening: Action = { kind: "set-link", name: "q", peer: linked.peer("p") };
  expect(await check(linked, "hub", opening)).toBeUndefined();
  expect(
    await checkWrittenLink({ kind: "set-link", name: "p", credit: { EUR: 1 } }, async () => silent),
  ).toBeUndefined();
  expect(await checkWrittenLink(opening, async () => silent)).toBe(silent);
});
