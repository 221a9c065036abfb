/**
 * A generator for every kind of governance action, with values at the edges of their schemas. The actions are for a hub
 * with the shards p and q, and the first three test banks. Many are refused, and some are not even well-formed.
 */
import * as fc from "fast-check";
import { maxExceptions, maxHolidays, weekdayNames } from "../state/calendar-rule.ts";
import { maxGovernanceKeys } from "../state/genesis.ts";
import type { Action, ActionDocument } from "../state/governance/action.ts";
import { maxPrincipals, maxRevokedSerials } from "../state/institutions/access.ts";
import type { ControlName } from "../state/institutions/controls.ts";
import { secondReferences } from "../state/institutions/second-reference.ts";
import { maxLinkedParties } from "../state/links/state.ts";
import { dayMs } from "../state/remembered-ids/duplicate-window.ts";
import { governor, keyProofOf } from "./chain.ts";
import { cardOf, keyOf, seatOf } from "./consortium.ts";
import { bicOf, type LinkedChains } from "./linked-chains.ts";
import { memberNamed } from "./signed-chain.ts";

/** An action is completed when it is proposed, because it may name the time or the chains. */
export type Draft = (linked: LinkedChains) => ActionDocument;
type Fields = Readonly<Record<string, fc.Arbitrary<unknown>>>;

const one = fc.constantFrom;
const maybe = <Value>(value: fc.Arbitrary<Value>) => fc.option(value, { nil: undefined, freq: 2 });
const orNull = <Value>(value: fc.Arbitrary<Value>) => fc.option(value);
const times = <Item>(length: number, item: (i: number) => Item) => Array.from({ length }, (_, i) => item(i));
/** A list of one item, of two, or of as many as are allowed. Lists of different offsets have no item in common. */
const upTo = <Item>(max: number, item: (i: number) => Item) =>
  fc.tuple(one(1, 2, max), one(0, 1, 2)).map(([length, offset]) => times(length, (i) => item(offset * max + i)));

const bic = one(...times(3, bicOf));
const key = fc.nat(1_000_000).map((n) => keyOf(`key ${n}`));
const amount = one(0, 1, 100, 2 ** 32, Number.MAX_SAFE_INTEGER);
const currency = one("EUR", "EUR", "EUR", "JPY");
const accountName = one(undefined, undefined, "reserve", "A".repeat(34));
const iban = maybe(one("DE001", `DE00${"9".repeat(30)}`));
const flag = maybe(fc.boolean());
const ofAccount = { institution: bic, currency, name: one(undefined, undefined, undefined, "reserve") };
const limits = { debitCap: maybe(amount), perPaymentLimit: maybe(amount), perDayLimit: maybe(amount) };
const flags = { confirmInstant: flag, queue: flag, funding: flag };
const account = fc.record({ ...ofAccount, name: accountName, iban, openingBalance: amount, ...limits, ...flags });
const movement = { ...ofAccount, amount: one(1, 100, Number.MAX_SAFE_INTEGER), reference: key };
const delegate = fc.record({
  key,
  limits: fc.array(fc.record({ currency, perPaymentLimit: amount, perDayLimit: maybe(amount) }), { maxLength: 2 }),
  decides: flag,
});

const certificate = one(1, 4_000).map((n) => `-----BEGIN CERTIFICATE-----${"A".repeat(n)}-----END CERTIFICATE-----`);
const serials = upTo(maxRevokedSerials, (i) => i.toString(16).toUpperCase());
const subject = one("CN=a", `CN=${"\u{10FFFF}".repeat(126)}`, "CN=\ud800", 'CN="__proto__', "CN=\u0000\u2028");
const revocationLists = maybe(upTo(3, (i) => `http://${"a".repeat(240)}/${i}`));
const access = {
  authorities: maybe(fc.array(fc.record({ name: one(..."abcde"), certificate, revocationLists }), { maxLength: 2 })),
  principals: fc
    .tuple(
      upTo(maxPrincipals, (i) => `n${i}`),
      subject,
    )
    .map(([names, text]) => names.map((name) => ({ name, roles: ["read"], subjects: [text + name.slice(-1)] }))),
};

const days = one(1, 36_500);
const urls = upTo(8, (i) => `https://${String(i).padEnd(248, "x")}`);
const lock = orNull(fc.record({ mode: one("Governance", "Compliance"), days }));
const hold = orNull(one("1", "~".repeat(64)));
const dateIn = (day: number) => new Date(Date.UTC(2026, 0, 1) + day * dayMs).toISOString().slice(0, 10);
const eachControl: Record<ControlName, fc.Arbitrary<unknown>> = {
  delaySeconds: one(1, 90 * 86_400),
  approveEntries: fc.boolean(),
  approveReleases: fc.boolean(),
  zones: one([null], ["EU"], ["z".repeat(63), null]),
  screening: orNull(fc.record({ urls, instant: flag })),
  webhooks: urls,
  headerSigners: orNull(upTo(8, (i) => keyOf(`signer ${i}`))),
  latePayments: one("reject", "next-day"),
  retentionDays: days,
  lock,
  backupLock: lock,
  trailGigabytes: orNull(one(1, 100_000)),
  personalDataDays: days,
  erasures: upTo(366, dateIn),
  legalHold: hold,
  governedHold: hold,
};
const controls = fc.record(eachControl, { requiredKeys: [] });

const clockChange = fc.record({
  weekday: one(...weekdayNames),
  onOrAfter: one("01-01", "12-31"),
  at: one("00:00", "24:00"),
});
const offset = one("-12:00", "+01:00", "+14:00");
const calendar = fc.record({
  weekdays: fc.subarray([...weekdayNames], { minLength: 1 }),
  holidays: maybe(upTo(maxHolidays, (i) => ({ easter: ((7 * i) % 141) - 70 }))),
  closes: one("00:00:01", "18:00", "24:00"),
  customerCutOff: maybe(one("00:00", "00:00:01")),
  zone: maybe(
    fc.record({ offset, daylightSaving: maybe(fc.record({ offset, from: clockChange, until: clockChange })) }),
  ),
  exceptions: maybe(
    upTo(maxExceptions, (i) => ({ date: dateIn(i), open: true, closes: i % 2 ? "00:00:01" : "24:00" })),
  ),
});

const institution = {
  bic: one(bicOf(3), bicOf(4)),
  key,
  access: maybe(fc.record(access)),
  controls: maybe(controls),
  secondReference: maybe(one(...secondReferences)),
  delegate: maybe(delegate),
  home: maybe(one("p", "q", "nowhere")),
};

const site = one("e");
const seat = one("hub-0", "e-0");
const { blsKey, peerKey, proofOfPossession } = memberNamed("newcomer", 0);
const proposal = key;
const group = one("g");
const order = { group, bic, sequence: one(0), expiresAt: one(1) };
const hpkeKey = btoa("k".repeat(1_216));
const members = times(2, (i) => ({ bic: bicOf(i), paymentLimit: 1, cycleLimit: 1 }));
const zero = "00".repeat(32);
const positions = members.map(({ bic }) => ({ bic, generation: 0, head: zero, net: 0 }));
const withoutLiveQuorum = one(true);

/** The fields of each kind. The type demands a row for a new kind. */
const fieldsOf: Readonly<Record<Action["kind"], Fields>> = {
  "add-institution": { institution: fc.record(institution) },
  "set-lei": { bic, lei: one("529900T8BM49AURSDO55") },
  "set-second-reference": { bic, secondReference: one(...secondReferences) },
  "suspend-institution": { bic },
  "resume-institution": { bic },
  "rotate-institution": { bic, key, overlapSeconds: one(0, 1, 30 * 86_400) },
  "route-parties": {
    parties: upTo(maxLinkedParties, (i) => `USABA/${String(i).padStart(35, "0")}`),
    through: maybe(bic),
  },
  "delegate-institution": { bic, delegate: maybe(delegate), signedAt: one(undefined, undefined, 1, 8e15) },
  "open-account": { account },
  fund: movement,
  withdraw: movement,
  relimit: { ...ofAccount, ...limits, exemptToday: maybe(one(0, 1)) },
  "configure-account": { ...ofAccount, iban, ...flags },
  "set-calendar": { currency, calendar },
  "set-duplicate-window": { days: one(3, 5, 30) },
  "set-capacity": { paymentsPerDay: one(1, 1e9) },
  "set-share": { bic: maybe(bic), share: fc.record({ ids: maybe(one(1, 9e7)), holds: maybe(one(1)) }) },
  "set-members": { members: one([{ id: "hub-0", zones: ["EU"] }], [{ id: "hub-0", power: 2 }]), withoutLiveQuorum },
  "rotate-seat": {
    seat,
    currentKey: one(memberNamed("hub-0", 0).blsKey),
    blsKey: one(blsKey),
    peerKey: one(peerKey),
    peerProof: one("00".repeat(64)),
    proofOfPossession: one(proofOfPossession),
    withoutLiveQuorum,
  },
  "set-seats": { site, withoutLiveQuorum },
  "set-site-profile": { site, profile: one({}) },
  "set-site-operator": { site, operator: maybe(key) },
  "approve-keys": { site, keys: one([{ blsKey, peerKey }]) },
  "admit-site": {
    card: fc
      .record({ ...institution, bic: one("QSWECATTXXX") })
      .filter((bank) => !bank.access && bank.delegate?.limits.length !== 2)
      .map((bank) => cardOf("e", [seatOf("e", 0, 1)], { institutions: [bank], expiresAt: 8e15 })),
    accounts: maybe(fc.array(account, { maxLength: 2 })),
    threshold: one(1),
  },
  "expel-site": { site, threshold: one(1), withoutLiveQuorum, withSilentShards: one(true) },
  "change-site": { site, owner: maybe(key) },
  "change-learners": { admit: one([]), dismiss: one([]) },
  "set-learners": { learners: one([{ id: "learner", peerKey: keyOf("learner"), peerProof: "00".repeat(64) }]) },
  "set-parameters": { parameters: one({}) },
  "activate-protocol": { version: one(1, 2) },
  "require-second-keys": { required: fc.boolean() },
  "set-governance": {
    threshold: one(1),
    // The tests go on signing with their one key.
    keys: upTo(maxGovernanceKeys - 1, (i) => keyOf(`governor ${i}`)).map((keys) => [governor.key, ...keys]),
    withSilentShards: flag,
  },
  "cancel-proposal": { proposal },
  "withdraw-approval": { proposal, key: one(governor.key), expiresAt: one(1, 8e15) },
  "grant-access": { bic, ...access },
  "revoke-access": { bic, names: one(["n0", "n1", "n2", "n4", "n256", "n512"], [..."abcde"]), serials: maybe(serials) },
  "set-controls": { bic: maybe(bic), controls },
  "cancel-changes": { bic: maybe(bic), controls: one(Object.keys(eachControl)) },
  "set-link": {
    name: one("p", "q"),
    peer: maybe(one(true)),
    credit: maybe(fc.record({ EUR: amount })),
    assumeNothingLost: maybe(one(true)),
  },
  "retire-link": { name: one("p", "q"), assumeNothingLost: maybe(one(true)) },
  "set-home": {
    bics: fc.uniqueArray(bic, { minLength: 1, maxLength: 2 }),
    home: one("hub", "p", "q"),
    moving: one(true, true, undefined),
  },
  // A linked chain refuses all of netting, whatever its fields say.
  "open-netting-group": {
    group,
    currency,
    agent: one({ key: keyOf("agent"), address: "https://agent" }),
    auditorKey: one(hpkeKey),
    terms: one({ members }),
  },
  "change-netting-group": { group },
  "close-netting-group": { group },
  "retire-netting-member": { group, member: bic },
  "prefund-netting": { ...order, amount },
  "give-netting-notice": order,
  "register-netting-writer": { ...order, writer: one({ id: "00".repeat(16), key: hpkeKey }) },
  "renew-netting-journal": order,
  "settle-cycle": { group, currency, cycle: one(1), root: one(zero), positions: one(positions), signatures: one([]) },
};

function draftsOf(kind: string, fields: Fields): fc.Arbitrary<Draft> {
  return fc.record(fields).map((values) => {
    const document = JSON.parse(JSON.stringify({ kind, ...values }));
    const draft: Draft = (linked) => {
      if (kind === "set-link" && document.peer) return { ...document, ...linked.trust("hub", document.name) };
      if (kind !== "set-governance" && kind !== "change-site") return document;
      const keys: string[] = [document.keys ?? document.owner ?? []].flat();
      return { ...document, proofs: keys.map((each) => keyProofOf(linked.chain("hub").chainId, each)) };
    };
    return Object.assign(draft, { [fc.toStringMethod]: () => JSON.stringify(document).slice(0, 2_000) });
  });
}

/** By the kind of action. */
export const arbitraryActions: ReadonlyMap<string, fc.Arbitrary<Draft>> = new Map(
  Object.entries(fieldsOf).map(([kind, fields]) => [kind, draftsOf(kind, fields)]),
);
