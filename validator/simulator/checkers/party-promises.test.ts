import { expect, test } from "vitest";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { accountNamed, bicOf } from "../parties.ts";
import { checkControls, checkUndoing } from "./decisions-hold.ts";
import { checkFinalRejections } from "./final-rejections.ts";
import { checkGovernanceCanAct } from "./governance-can-act.ts";
import { checkRetries, checkStarvation } from "./no-starvation.ts";
import { type Event, governed, history, resolved, sent, settled } from "./testing/histories.ts";

const unfunded = [receiptCode("insufficient-funds")];
const suspend = { kind: "suspend-institution", bic: bicOf(1) } as const;
/** Takes a millisecond. */
const pause: Event = { kind: "started", node: 0 };

test("no copy of a rejected or cancelled attempt settles, but a new attempt may", () => {
  const submitted = new Map(Object.entries({ first: sent("a"), copy: sent("a"), next: sent("b") }));
  const check = (...events: Event[]) => checkFinalRejections(history(events, { submitted }));
  expect(check(settled(1, "first", unfunded), settled(2, "copy"))).toHaveLength(1);
  expect(check(resolved(1, "first", receiptCode("cancelled")), resolved(2, "copy", 0))).toHaveLength(1);
  expect(check(settled(1, "first", unfunded), settled(2, "next"))).toEqual([]);
  expect(check(settled(1, "first"), settled(2, "copy", [receiptCode("forgotten-date")]))).toEqual([]);
});

test("a bystander gets the receipt that it is owed, in time", () => {
  const check = (...events: Event[]) =>
    checkStarvation(history([{ kind: "owed", id: "0 paid", receipt: "settled" }, ...events]), 1);
  expect(check(settled(1, "paid"))).toEqual([]);
  expect(check(settled(1, "paid", [0, ...unfunded]))).toHaveLength(1);
  expect(check(pause, settled(1, "paid"))).toHaveLength(1);
  expect(check()).toHaveLength(1);
});

test("a bank that neither floods nor nets is not told to retry", () => {
  const submitted = new Map(Object.entries({ modest: sent("a"), flood: sent("b", { institution: 2 }) }));
  const check = (message: string, name: "share-full" | "fenced", ...before: Event[]) =>
    checkRetries(history([...before, { kind: "deferred", message, code: receiptCode(name) }], { submitted }));
  const members = [{ bic: bicOf(0), hasWriter: true, hasNotice: false }];
  expect(check("modest", "share-full")).toHaveLength(1);
  expect(check("flood", "share-full")).toEqual([]);
  expect(check("modest", "fenced")).toHaveLength(1);
  expect(check("modest", "fenced", { kind: "netting-orders", height: 1, members })).toEqual([]);
});

test("a demand of the governors is granted in time after the healing", () => {
  const check = (...events: Event[]) =>
    checkGovernanceCanAct(history([{ kind: "demanded", nonce: 0, action: suspend.kind }, ...events]), 1);
  expect(check(pause, { kind: "healed", message: "" }, governed(1, suspend))).toEqual([]);
  expect(check(pause, governed(1, suspend))).toHaveLength(1);
  expect(check(governed(1, suspend, { refusal: "no room" }))).toHaveLength(1);
  expect(check(governed(1, suspend, { authority: "approval" }))).toHaveLength(1);
});

test("a funding executes neither twice nor after it was taken back", () => {
  const fund = governed(
    2,
    { kind: "fund", ...accountNamed(0), amount: 1, reference: "r" },
    { id: "p", signers: ["a"] },
  );
  const withdrawal = (key: string) => governed(1, { kind: "withdraw-approval", proposal: "p", key, expiresAt: 1 });
  const after = (event: Event) => checkUndoing(history([event, fund]));
  expect(after(withdrawal("b"))).toEqual([]);
  expect(after(withdrawal("a"))).toHaveLength(1);
  expect(after(governed(1, { kind: "cancel-proposal", proposal: "p" }))).toHaveLength(1);
  expect(after(fund)).toHaveLength(1);
});

test("suspensions and limits apply from the next block on", () => {
  const rules = (...events: Event[]) => checkControls(history([...events, settled(2, "paid")])).map(({ rule }) => rule);
  expect(rules(governed(2, suspend))).toEqual([]);
  expect(rules(governed(1, suspend))).toEqual(["suspension"]);
  expect(rules(governed(1, suspend), governed(1, { ...suspend, kind: "resume-institution" }))).toEqual([]);
  expect(rules(governed(1, { kind: "relimit", ...accountNamed(0), perPaymentLimit: 6 }))).toEqual(["limit"]);
});
