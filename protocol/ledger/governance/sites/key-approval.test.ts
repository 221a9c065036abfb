import { expect, test } from "vitest";
import type { ActionDocument } from "../../state/governance/action.ts";
import { keyOf, proofsOf, seatOf, validatorKeys } from "../../testing/consortium.ts";
import { foundOneCluster, rotation } from "../../testing/one-cluster.ts";

const needsOwner =
  "keys that the owner has not approved would get 24 voting power in a day, more than the 15 that the chain can lose";
const seats = ["a-0", "a-1", "a-2", "a-3"];
const green = (seat: string) => `${seat}-green`;

function guarded() {
  const cluster = foundOneCluster(4);
  expect(cluster.govern({ kind: "change-site", site: "a", keyApproval: true })).toBe("");
  return cluster;
}

const admit = (nameOf: (seat: string) => string): ActionDocument => ({
  kind: "change-learners",
  admit: seats.map((seat) => ({ seat, learner: "next", peerKey: keyOf(nameOf(seat)) })),
  dismiss: [],
});
const approval: ActionDocument = {
  kind: "approve-keys",
  site: "a",
  keys: seats.map((seat) => validatorKeys(green(seat))).map(({ blsKey, peerKey }) => ({ blsKey, peerKey })),
};
const promote = (seat: string) => ({ ...rotation(seat, seat, green(seat)), keepAs: "blue" });
const rollBack = (seat: string) => rotation(seat, green(seat), seat);

function approved() {
  const cluster = guarded();
  expect([cluster.ask(admit(green)), cluster.ask(approval, "owner")]).toEqual(["", ""]);
  return cluster;
}

test("an operator gives unapproved keys at most F power in a day, and can still repair that seat", () => {
  const { ask, run, bySite, chain } = guarded();
  expect(ask(rotation("a-0", "a-0", "thief"))).toBe("");
  expect(ask(rotation("a-0", "thief", "repair"))).toBe("");
  const second = bySite("a", promote("a-1"));
  chain.reopen();
  chain.execute([], {}, { minutes: 1_439 });
  expect(chain.ledger.admissionStatus(second)).toEqual({ kind: "void", reason: needsOwner });
  expect(chain.ledger.isAdmissibleInBlock(second)).toBe(false);
  expect(run(second)).toBe("");
});

test.each<[string, object]>([
  ["new keys for a seat", { members: [{ id: "a-1", ...validatorKeys("other") }] }],
  ["a seat of another name", { members: [seatOf("a", 4, 12)], remove: ["a-1"] }],
  ["an added seat", { members: [seatOf("a", 4, 12)] }],
])("%s counts like a rotation", (_, changes) => {
  const { ask } = guarded();
  expect(ask(promote("a-0"))).toBe("");
  expect(ask({ kind: "set-seats", site: "a", ...changes })).toContain("would get 24 voting power in a day");
});

test("keys that were seated days ago gain nothing by weights, their own or the others'", () => {
  const { split, chain } = guarded();
  expect(split("a", 12, 12, 12, 12, 7, 7)).toBe("");
  expect(split("a", 12, 12, 12, 12, 11, 11)).toBe("");
  chain.execute([], {}, { minutes: 3 * 1_440 });
  expect(split("a", 12, 12, 12, 12, 13, 13)).toContain("has not approved");
  expect(split("a", 10, 10, 10, 10, 11, 11)).toContain("has not approved");
});

test("one approval covers a rollout of all seats and its rollback", () => {
  const { ask } = approved();
  for (const step of [...seats.map(promote), ...seats.map(rollBack)]) expect(ask(step)).toBe("");
});

test("an approval ends when its key leaves, even if the key is admitted again", () => {
  const { ask } = approved();
  for (const seat of seats) expect(ask(rotation(seat, seat, green(seat)))).toBe("");
  expect(ask(admit((seat) => seat))).toBe("");
  expect([ask(rollBack("a-0")), ask(rollBack("a-1"))]).toEqual(["", needsOwner]);
});

test("an approval covers no other BLS key, and ends with a replaced owner", () => {
  const { ask, govern, chain } = approved();
  const proofs = proofsOf(chain.chainId, "g");
  const swapped = (seat: string) => ({ ...promote(seat), blsKey: validatorKeys(`thief ${seat}`).blsKey });
  expect([ask(swapped("a-0")), ask(swapped("a-1"))]).toEqual(["", needsOwner]);
  expect(govern({ kind: "change-site", site: "a", owner: keyOf("g"), operator: keyOf("operator a"), proofs })).toBe("");
  expect(ask(promote("a-1"))).toBe(needsOwner);
});

test("the operator neither approves nor turns the option off, and the owner is not limited", () => {
  const { ask, govern } = guarded();
  const off = { kind: "change-site", site: "a", keyApproval: false } as const;
  expect(ask(approval)).toBe("only a site's owner approves keys");
  expect(ask(approval, "owner")).toContain("a has no member or learner with the peer key");
  expect(ask(off)).toBe("change-site is the governance set's to ask for");
  expect([ask(promote("a-0")), ask(promote("a-1"), "owner"), ask(promote("a-2"))]).toEqual(["", "", needsOwner]);
  expect([govern(off), ask(promote("a-2"))]).toEqual(["", ""]);
});
