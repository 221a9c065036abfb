import { expect, test } from "vitest";
import { unwrap } from "../../codec/testing/unwrap.ts";
import { decodeSnapshot } from "../snapshot-codec.ts";
import type { ActionDocument } from "../state/governance/action.ts";
import { bundle, delegating, message, testChain } from "../testing/chain.ts";
import { nettingChain } from "../testing/netting.ts";
import { createSignedChain, restorePoint } from "../testing/signed-chain.ts";
import { restoredState } from "./disaster-recovery.ts";

const bic = "QSWADEFFXXX";
const account = { institution: bic, currency: "EUR" };
const key = "ab".repeat(32);
const revocation = { kind: "rotate-institution", bic, key, overlapSeconds: 0 } as const;

function restoreWith(corrections: ActionDocument[]) {
  const old = testChain(delegating());
  old.execute([]);
  return createSignedChain(...restorePoint(old.ledger, "restored", 0, corrections));
}

test("a key that was revoked after the checkpoint is not valid on the restored chain, whose id says so", () => {
  const plain = restoreWith([]);
  const corrected = restoreWith([revocation]);
  const stolen = plain.ledger().state.institutions[0]!.key;
  expect(corrected.ledger().state.institutions[0]).toMatchObject({
    key,
    retired: [{ key: stolen, until: corrected.genesis.time }],
    delegate: undefined,
  });
  expect(corrected.chainId).not.toBe(plain.chainId);
});

test("a revocation and a suspension both apply before the first block", () => {
  const { state } = restoreWith([revocation, { kind: "suspend-institution", bic }]).ledger();
  expect(state.institutions[0]).toMatchObject({ key, suspended: true });
});

test.each<[string, number, ActionDocument[]]>([
  ["no correction", 2, []],
  ["a revoked delegate", 1, [{ kind: "delegate-institution", bic }]],
  ["a suspension", 0, [{ kind: "suspend-institution", bic }]],
  ["a lower limit", 0, [{ kind: "relimit", ...account, perPaymentLimit: 99 }]],
])("with %s, the first block settles %i of a bank's and its delegate's payments", (_, settled, corrections) => {
  const chain = restoreWith(corrections);
  chain.execute([message(chain, "own", [{ id: 1 }]), bundle(chain, [{ message: "delegated", id: 2 }])]);
  expect(chain.ledger().state.settledPayments).toBe(settled);
});

test.each<[ActionDocument, string]>([
  [{ kind: "open-account", account: { ...account, name: "second" } }, "cannot carry open-account"],
  [{ kind: "configure-account", ...account, iban: "DE001" }, "cannot carry iban"],
  [{ kind: "suspend-institution", bic: "x" }, "correction 2 is not a governance action"],
  [{ kind: "suspend-institution", bic: "QSWZDEFFXXX" }, "correction 2 (Suspend QSWZDEFFXXX) is refused"],
  [revocation, "a key is never used again"],
  [{ kind: "require-second-keys" }, "second keys are required"],
])("no chain starts without one of its corrections: %j", (correction, reason) => {
  expect(() => restoreWith([revocation, correction])).toThrow(reason);
});

test.each<ActionDocument>([
  revocation,
  { kind: "suspend-institution", bic },
  { kind: "retire-netting-member", group: "retail", member: bic },
])("a debit cap can be withdrawn after $kind has released the prefunding, as on the old chain", (release) => {
  const old = nettingChain({}, 10_000);
  expect([old.govern({ kind: "relimit", ...account, debitCap: 500 }), old.prefund(0, 500)]).toEqual(["", ""]);
  const withoutCap = { kind: "relimit", ...account, debitCap: 0 } as const;
  const restore = (...corrections: ActionDocument[]) =>
    createSignedChain(...restorePoint(old.chain.ledger, "restored", 0, corrections));
  expect(() => restore(withoutCap)).toThrow("below the new debit cap");
  const restored = restore(release, withoutCap);
  restored.execute([]);
  expect(restored.ledger().accounts.fields(0).debitCap).toBe(0);
  expect([release, withoutCap].map(old.govern)).toEqual(["", ""]);
});

test("the operator of a chain without governors can repeat a bank's revocation, and cannot begin to govern", () => {
  const old = testChain();
  old.execute([]);
  const content = unwrap(decodeSnapshot(old.ledger.snapshot()));
  const state = { ...content.state, governance: { ...content.state.governance, keys: [] } };
  const outcomeOf = (correction: ActionDocument) => {
    const [{ genesis, chainId }] = restorePoint(old.ledger, "restored", 0, [correction]);
    return restoredState({ ...content, state }, genesis, chainId).kind;
  };
  expect(outcomeOf(revocation)).toBe("restored");
  expect(outcomeOf({ kind: "set-governance", threshold: 1, keys: [key] })).toBe("refused");
});
