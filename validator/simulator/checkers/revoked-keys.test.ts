import { expect, test } from "vitest";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { bicOf } from "../parties.ts";
import { checkRevokedKeys } from "./revoked-keys.ts";
import { type Event, governed, history, resolved, settled } from "./testing/histories.ts";

const bic = bicOf(0);
const revoked = governed(2, { kind: "rotate-institution", bic, key: "next", overlapSeconds: 0 }, { nonce: 7 });
const order = { kind: "give-netting-notice", group: "retail", bic, sequence: 0, expiresAt: 1 } as const;
const notice = (height: number, key: string) => governed(height, order, { authority: "institution", signers: [key] });
const runs: Event = { kind: "netting-orders", height: 3, members: [{ bic, hasWriter: false, hasNotice: true }] };
const grant = governed(1, { kind: "grant-access", bic }, { authority: "institution", signers: ["key"] });
const access: Event = { kind: "own-policies", height: 2, banks: [{ bic, hasAccess: true, hasAnnounced: false }] };

test.each<[string, readonly Event[], RegExp]>([
  ["pays in the revoking block", [settled(2, "paid"), revoked], /^$/],
  ["pays later", [revoked, settled(3, "paid")], /executes in block 3/],
  ["has a waiting payment that settles", [revoked, resolved(3, "paid", 0)], /executes in block 3/],
  ["has one that ends unpaid", [revoked, resolved(3, "paid", receiptCode("key-revoked"))], /^$/],
  ["gives an order later", [revoked, notice(3, "key")], /granted in block 3/],
  ["leaves an order in force", [notice(1, "key"), revoked, runs], /notice runs/],
  ["is followed by its successor's order", [notice(1, "key"), revoked, notice(3, "next"), runs], /^$/],
  ["leaves a system with access", [grant, revoked, access], /system has access/],
  ["stays", [], /never revoked/],
])("a stolen key that %s", (_, events, expected) => {
  const found = checkRevokedKeys(history([{ kind: "revocation", nonce: 7, keys: ["key"], institution: 0 }, ...events]));
  expect(found.map(({ detail }) => detail).join()).toMatch(expected);
});
