/** For each kind of key: what ends with it, and what it cannot keep from others. */

import { describe, expect, test } from "vitest";
import type { GovernanceTransaction } from "../../../consensus/types.ts";
import { restoreLedger } from "../../block-execution.ts";
import { maxRetiredKeys } from "../../state/genesis.ts";
import type { ActionDocument, SiteRole } from "../../state/governance/action.ts";
import {
  buildInstitutionTransaction,
  buildSiteTransaction,
  parseTransaction,
} from "../../state/governance/transaction.ts";
import { maxLearners } from "../../state/membership/seat-limits.ts";
import { batchOf, bundle, ledgerOptionsOf, signAction, testChain, testGenesis } from "../../testing/chain.ts";
import { inSites } from "../../testing/sites.ts";

const hex = (n: number, bytes = 32) => n.toString(16).padStart(2 * bytes, "0");
/** A test signature is the public key twice. */
const signer = (who: number) => ({ sign: () => Buffer.from(hex(who).repeat(2), "hex") });
const verify = (key: Uint8Array, _: Uint8Array, signature: Uint8Array) =>
  Buffer.from(key).equals(signature.subarray(32));
const [governor, second, operator, bank, thief, next] = [99, 98, 97, 200, 66, 55];
const [alice, bob, deputy] = [10, 11, 12];
const bic = "QSWADEFFXXX";
const members = testGenesis().genesis.members.map((member, i) => ({
  ...member,
  id: "abcd".charAt(i),
  zones: i === 3 ? ["EU"] : [],
}));

const operated = { name: "c", operator: hex(operator) };
const threeSites = [
  { name: "a", owner: hex(alice), operator: hex(deputy) },
  { name: "b", owner: hex(bob) },
  operated,
  operated,
];

/** Site a is Alice's, b is Bob's, and c has two seats and no owner. Blocks are a minute apart. */
function setUp(sites = threeSites) {
  const governance = { threshold: 1, keys: [hex(governor), hex(second)] };
  const chain = testChain(
    inSites(members, governance, (seat) => sites[seat]),
    { verify },
  );
  const { chainId, ledger } = chain;
  const receiptOf = (transaction: GovernanceTransaction, minutes = 1) =>
    chain.execute([], { governance: [transaction] }, { closing: transaction.closesEpoch, minutes }).governance[0];
  const run = (transaction: GovernanceTransaction, minutes = 1) => receiptOf(transaction, minutes)?.reason;
  const bySite = (who: number, action: ActionDocument, role: SiteRole = "owner", site = who === bob ? "b" : "a") =>
    buildSiteTransaction(chainId, ledger.state.set.epoch, action, { site, role, sign: signer(who).sign });
  return {
    chain,
    ledger,
    run,
    receiptOf,
    govern: (action: ActionDocument) => run(signAction(chain, action, undefined, signer(governor).sign)),
    byBank: (who: number, action: ActionDocument) => buildInstitutionTransaction(chainId, action, signer(who).sign),
    bySite,
    byOperator: (action: ActionDocument) => bySite(operator, action, "operator", "c"),
    now: () => chain.blocks.at(-1)?.header.time ?? chain.genesis.time,
    learners: () => ledger.state.set.learners.map(({ id }) => id),
  };
}

const rotation = (from: number, to: number, overlapSeconds = 0) =>
  ({ kind: "rotate-institution", bic, currentKey: hex(from), key: hex(to), overlapSeconds }) as const;
const delegation = (who: number, signedAt: number): ActionDocument => {
  const limits = [{ currency: "EUR", perPaymentLimit: 100, perDayLimit: 100 }];
  return { kind: "delegate-institution", bic, delegate: { key: hex(who), limits }, signedAt };
};
const naming = (site: string, who: number): ActionDocument => ({ kind: "set-site-operator", site, operator: hex(who) });
const admission = (seat: string, learner: string, key: number): ActionDocument => {
  return { kind: "change-learners", admit: [{ seat, learner, peerKey: hex(key) }], dismiss: [] };
};
const newKeys = (seat: string, from: number, to: number): ActionDocument => {
  const keys = { blsKey: hex(to, 48), peerKey: hex(to), proofOfPossession: hex(to, 96) };
  return { kind: "rotate-seat", seat, currentKey: hex(from, 48), ...keys };
};

describe("a bank's key", () => {
  test.each([
    ["governance", 0, undefined],
    ["governance", 60, undefined],
    ["the bank", 0, undefined],
    ["the bank", 60, hex(thief)],
  ])("keeps its delegate only in a planned rotation: by %s, with %i s of overlap", (who, overlap, expected) => {
    const { run, govern, byBank, now, ledger } = setUp();
    expect(run(byBank(bank, delegation(thief, now())))).toBe("");
    const action = rotation(bank, next, overlap);
    expect(who === "governance" ? govern(action) : run(byBank(bank, action))).toBe("");
    expect(ledger.state.institutions[0]?.delegate?.key).toBe(expected);
  });

  test("cannot prevent its revocation by any number of rotations, nor hold up its successor", () => {
    const { run, govern, byBank, now, ledger, chain } = setUp();
    const last = bank + maxRetiredKeys + 1;
    for (let key = bank; key < last; key++)
      expect(run(byBank(key, rotation(key, key + 1, 86_400)), key < last - 14 ? 1 : 0)).toBe("");
    const valid = () => ledger.state.institutions[0]?.retired?.filter(({ until }) => until > now());
    expect(valid()).toHaveLength(2);
    expect(run(byBank(last, delegation(thief, now() + 60_000)), 0)).toBe("");
    expect(ledger.admissionStatus(byBank(last, rotation(last, thief))).kind).toBe("early");
    expect(restoreLedger(ledgerOptionsOf(chain), ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
    expect(run(signAction(chain, rotation(bank, next), 0, signer(governor).sign), 0)).toBe("");
    expect(valid()).toEqual([]);
    expect(ledger.admissionStatus(byBank(next, delegation(deputy, now() + 1))).kind).toBe("waits");
    expect(govern(rotation(next, next))).toBe("a key is never used again");
  });

  test("is held to its rate although a leader carries its requests", () => {
    const { run, byBank } = setUp();
    const request = (n: number) => byBank(bank + n, rotation(bank + n, bank + n + 1));
    for (let n = 0; n < 16; n++) expect(run(request(n), 0)).toBe("");
    expect(run(request(16), 0)).toContain("too often");
    expect(run(request(16))).toBe("");
  });

  test("names no certificate that outlasts it", () => {
    const { run, byBank, ledger, now } = setUp();
    const principals = [{ name: "thief", roles: ["pay" as const], keys: ["ab".repeat(32)] }];
    expect(run(byBank(bank, { kind: "grant-access", bic, principals, signedAt: now() }))).toBe("");
    expect(ledger.state.institutions[0]!.access?.principals).toHaveLength(1);
    expect(run(byBank(bank, { ...rotation(bank, next), overlapSeconds: 0 }))).toBe("");
    expect(ledger.state.institutions[0]!.access?.principals).toEqual([]);
  });

  test("has its request in one form only, and is named in the receipt", () => {
    const { receiptOf, byBank, ledger } = setUp();
    const request = byBank(bank, rotation(bank, next));
    const bytes = Buffer.concat([request.bytes, request.bytes.subarray(-64)]);
    expect(parseTransaction(bytes).kind).toBe("refused");
    expect(ledger.isAdmissibleInBlock({ ...request, bytes })).toBe(false);
    expect(receiptOf(request)).toMatchObject({ granted: true, signers: [hex(bank)] });
  });
});

test("a bank's delegate does not use up the day's limit of the next one", () => {
  const { run, byBank, now, chain } = setUp();
  const pays = (who: number, id: number) =>
    chain.execute([batchOf(bundle(chain, [{ id, message: `m${id}` }], { delegate: hex(who), signedAt: now() }))])
      .messages[0]?.settled;
  run(byBank(bank, delegation(thief, now())));
  expect([pays(thief, 1), pays(thief, 2)]).toEqual([1, 0]);
  run(byBank(bank, delegation(next, now())));
  expect([pays(thief, 3), pays(next, 4), pays(next, 5)]).toEqual([0, 1, 0]);
});

test("governance exempts a thief's payments from the account's limit, for that day only", () => {
  const { govern, now, chain } = setUp();
  const pays = (who: number, id: number) =>
    chain.execute([batchOf(bundle(chain, [{ id, message: `m${id}` }], { delegate: hex(who), signedAt: now() }))])
      .messages[0]?.settled;
  const relimit = (fields: object) => govern({ kind: "relimit", institution: bic, currency: "EUR", ...fields });
  const tooMuch = "less than that counts against today's limit";
  expect([relimit({ perDayLimit: 100 }), govern(delegation(thief, now())), pays(thief, 1)]).toEqual(["", "", 1]);
  expect([govern(delegation(next, now())), pays(next, 2)]).toEqual(["", 0]);
  expect([relimit({ exemptToday: 101, perDayLimit: 500 }), pays(next, 3)]).toEqual([tooMuch, 0]);
  expect([relimit({ exemptToday: 100 }), pays(next, 4)]).toEqual(["", 1]);
  expect(chain.ledger.accounts.fields(0)).toMatchObject({
    perDayLimit: 100,
    perPaymentLimit: Number.POSITIVE_INFINITY,
  });
  chain.execute([], {}, { minutes: 24 * 60 });
  expect(relimit({ exemptToday: 100 })).toBe(tooMuch);
});

describe("a site's owner", () => {
  test("takes its operator, learners and open requests along, while the seat's keys stand", () => {
    const { run, govern, bySite, ledger, learners, chain } = setUp();
    for (const action of [naming("a", thief), admission("a", "spy", 700), newKeys("a", 1, 701)])
      expect(run(bySite(alice, action))).toBe("");
    expect(run(bySite(bob, admission("b", "honest", 702)))).toBe("");
    const open = [bySite(alice, naming("a", 67)), bySite(thief, newKeys("a", 701, 703), "operator")];
    const kinds = () => open.map((each) => ledger.admissionStatus(each).kind);
    expect(kinds()).toEqual(["waits", "waits"]);
    expect(govern({ kind: "change-site", site: "a", owner: hex(next) })).toBe("");
    expect([kinds(), learners()]).toEqual([["void", "void"], ["honest"]]);
    expect(run(bySite(next, newKeys("a", 701, 704)), 0)).toBe("");
    expect(restoreLedger(ledgerOptionsOf(chain), ledger.snapshot(), ledger.executed.root).kind).toBe("ok");
  });

  test("voids no request of another owner, the operator or governance; each is executed once", () => {
    const { run, govern, bySite, byOperator, ledger } = setUp();
    const others = [bySite(bob, naming("b", next)), byOperator(admission("c", "own", 700))];
    expect(run(bySite(alice, naming("a", thief)))).toBe("");
    expect(others.map((each) => run(each, 0))).toEqual(["", ""]);
    expect(govern(naming("b", deputy))).toBe("");
    expect(govern({ kind: "set-learners", learners: [] })).toBe("");
    expect(others.map((each) => ledger.isAdmissibleInBlock(each))).toEqual([false, false]);
  });

  test("ends one epoch in 10 s of block time, and its operator cannot use up that turn", () => {
    const { run, bySite, ledger, now, learners } = setUp();
    const revocation = bySite(alice, naming("a", next));
    expect(run(bySite(deputy, admission("a", "spy", 700), "operator"))).toBe("");
    for (let n = 1; n < 8; n++)
      expect(run(bySite(deputy, admission(`a-${n}`, "spy", 710 + n), "operator"), 0)).toBe("");
    expect([run(revocation, 0), learners()]).toEqual(["", []]);
    for (const request of [bySite(alice, naming("a", 67)), bySite(next, newKeys("a", 1, 701), "operator")])
      expect([9_999, 10_000].map((ms) => ledger.isAdmissibleInBlock(request, { height: 3, time: now() + ms }))).toEqual(
        [false, true],
      );
  });

  test("takes neither the name nor the room of another seat's learner", () => {
    const { run, bySite, govern } = setUp();
    const learners = Array.from({ length: maxLearners }, (_, i) => ({ id: `filler-${i}`, peerKey: hex(900 + i) }));
    expect(govern({ kind: "set-learners", learners })).toBe("");
    expect(run(bySite(alice, admission("a", "b-g2", 700)))).toBe("");
    expect(run(bySite(bob, admission("b", "b-g2", 701)))).toBe("");
    expect(run(bySite(bob, newKeys("b", 2, 701)))).toBe("");
  });
});

describe("an operator's key", () => {
  test("ends eight epochs at once, then one in 2 s, if its site is the only one", () => {
    const { run, byOperator, ledger, now } = setUp(Array(4).fill(operated));
    const change = (n: number) => byOperator({ kind: "set-parameters", parameters: { epochBlocks: 1_000 + n } });
    for (let n = 0; n < 8; n++) expect(run(change(n), 0)).toBe("");
    expect(ledger.admissionStatus(change(8))).toMatchObject({ kind: "early", notBefore: now() + 2_000 });
  });

  test("takes its learners and open requests along, even if it is named again", () => {
    const { run, govern, byOperator, ledger, learners } = setUp();
    expect(govern(admission("c", "honest", 700))).toBe("");
    expect(run(byOperator(admission("c", "spy", 701)))).toBe("");
    const open = byOperator(admission("d", "later", 702));
    for (const key of [null, hex(operator)]) {
      expect(govern({ kind: "change-site", site: "c", operator: key })).toBe("");
      expect([ledger.admissionStatus(open).kind, learners()]).toEqual(["void", ["honest"]]);
    }
  });
});
