/** Who may change a bank's access and controls, and when a change takes effect. */

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { GovernanceTransaction } from "../../../consensus/types.ts";
import type { ActionDocument } from "../../state/governance/action.ts";
import { buildInstitutionTransaction } from "../../state/governance/transaction.ts";
import { maxPrincipals } from "../../state/institutions/access.ts";
import { type ControlName, controlsOf, type SomeControls } from "../../state/institutions/controls.ts";
import { hubName } from "../../state/links/peer.ts";
import { signAction, testChain, testGenesis } from "../../testing/chain.ts";
import { banksAt, bicOf, LinkedChains } from "../../testing/linked-chains.ts";

const hex = (n: number) => n.toString(16).padStart(64, "0");
/** A test signature is the public key twice. */
const signAs = (key: string) => () => Buffer.from(key.repeat(2), "hex");
const verify = (key: Uint8Array, _: Uint8Array, signature: Uint8Array) =>
  Buffer.from(key).equals(signature.subarray(32));
const governor = hex(99);
const [frankfurt, other] = testGenesis().genesis.institutions.map(({ bic, key }) => ({ bic, key }));
const { bic } = frankfurt!;
const dayMinutes = 24 * 60;
const delayMinutes = 3 * dayMinutes;

/** Frankfurt begins with these controls. Blocks are a minute apart. */
function setUp(controls: SomeControls = {}) {
  const institutions = testGenesis().genesis.institutions.map((bank, at) => (at === 0 ? { ...bank, controls } : bank));
  const chain = testChain({ institutions, governance: { threshold: 1, keys: [governor] } }, { verify });
  const now = () => chain.blocks.at(-1)?.header.time ?? chain.genesis.time;
  const run = (transaction: GovernanceTransaction, minutes = 1) =>
    chain.execute([], { governance: [transaction] }, { minutes }).governance[0]?.reason;
  let orders = 0;
  const sign = (action: ActionDocument, key = frankfurt!.key) =>
    buildInstitutionTransaction(chain.chainId, { signedAt: now() + ++orders, ...action } as never, signAs(key));
  const bank = (index = 0) => chain.ledger.state.institutions[index]!;
  return {
    chain,
    now,
    run,
    sign,
    bank,
    order: (action: ActionDocument, minutes = 1) => run(sign(action), minutes),
    govern: (action: ActionDocument) => run(signAction(chain, action, undefined, signAs(governor))),
    wait: (minutes: number) => void chain.execute([], {}, { minutes }),
    controls: () => controlsOf(bank()),
    names: () => bank().access?.principals?.map(({ name }) => name) ?? [],
  };
}

const person = (name: string, subject = `CN=${name}`) => ({ name, roles: ["enter" as const], subjects: [subject] });
const granting = (...principals: ReturnType<typeof person>[]) => ({ kind: "grant-access" as const, bic, principals });
const revoking = (...names: string[]) => ({ kind: "revoke-access" as const, bic, names });
const setting = (controls: SomeControls) => ({ kind: "set-controls" as const, bic, controls });
const cancelling = (...controls: ControlName[]) => ({ kind: "cancel-changes" as const, bic, controls });

describe("a bank's access", () => {
  test("is changed by its own key and by governance, and by no other bank", () => {
    const { order, govern, run, sign, names } = setUp();
    expect(order(granting(person("ann")))).toBe("");
    expect(govern(granting(person("bob")))).toBe("");
    expect(run(sign(granting(person("eve")), other!.key))).toMatch(/not a good signature/);
    expect(run(sign(revoking("ann"), other!.key))).toMatch(/not a good signature/);
    expect(order(revoking("bob"))).toBe("");
    expect(names()).toEqual(["ann"]);
  });

  test("does not come back by a replay, or by an order that was kept back", () => {
    const { order, run, sign, names, chain } = setUp();
    const [first, keptBack] = [sign(granting(person("ann"))), sign(granting(person("ann")))];
    expect([run(first), order(revoking("ann"))]).toEqual(["", ""]);
    for (const again of [first, keptBack]) {
      expect(chain.ledger.admissionStatus(again).kind).toBe("void");
      expect(run(again)).toMatch(/signedAt/);
    }
    expect(names()).toEqual([]);
  });

  test("is revoked at once, also when the bank has used up its orders or is suspended", () => {
    const { order, govern, sign, chain, names } = setUp();
    const answers = Array.from({ length: 17 }, (_, at) => order(granting(person(`p${at}`)), 0));
    expect(answers.at(-1)).toMatch(/too many orders/);
    expect(chain.ledger.admissionStatus(sign(granting(person("late")))).kind).toBe("early");
    expect(chain.ledger.admissionStatus(sign(revoking("p0"))).kind).toBe("waits");
    expect(order(revoking("p0"), 0)).toBe("");
    expect(govern({ kind: "suspend-institution", bic })).toBe("");
    expect(order(granting(person("new")))).toMatch(/suspended/);
    expect(order(revoking("p1"))).toBe("");
    expect(names()).toHaveLength(14);
    // Otherwise unlimited revocations could fill blocks.
    expect(chain.ledger.admissionStatus(sign(revoking("p1"))).kind).toBe("void");
  });

  test("is revoked on a chain that has stalled, as soon as it resumes", () => {
    const { order, sign, run, chain, now, names } = setUp();
    expect(order(granting(person("ann")))).toBe("");
    const revocation = sign({ ...revoking("ann"), signedAt: now() + 600_000 });
    expect(chain.ledger.admissionStatus(revocation)).toMatchObject({ kind: "early", notBefore: now() + 540_000 });
    expect([run(revocation, 10), names()]).toEqual(["", []]);
  });

  test("names no certificate twice, and no other bank's", () => {
    const { order, govern, run, sign } = setUp();
    expect(order(granting(person("ann")))).toBe("");
    expect(order(granting(person("alias", "CN=ann")))).toMatch(/named twice/);
    const shared = { ...granting(person("ann")), bic: other!.bic };
    expect(run(sign(shared, other!.key))).toMatch(`${bic} names one of these`);
    expect(govern(shared)).toBe("");
    const authorities = [{ name: "ca", certificate: "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----" }];
    expect(order({ kind: "grant-access", bic, authorities })).toMatch(`${other!.bic} names one of these`);
  });

  test("keeps a bounded list of revoked certificates, and refuses an order that adds none", () => {
    const { order, names } = setUp();
    const revoke = (...serials: string[]) => order({ ...revoking("ann"), serials });
    order(granting(person("ann")));
    expect([revoke("A"), names()]).toEqual(["", ["ann"]]);
    expect(revoke("A")).toMatch(/not revoked yet/);
    expect(revoke(...Array.from({ length: 32 }, (_, at) => String(at)))).toMatch(/no room/);
  });

  describe("once it has had a revocation list", () => {
    const certificate = "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----";
    const revocationLists = ["http://pki.example/ca.crl"];
    const vouching = (more = {}) => ({
      kind: "grant-access" as const,
      bic,
      authorities: [{ name: "ca", certificate, ...more }],
    });

    test("takes no authority that is silent on its list, under any name", () => {
      const { order, govern, bank } = setUp();
      expect([order(vouching()), order(vouching({ revocationLists }))]).toEqual(["", ""]);
      // Governance would otherwise make a thief's addresses its own.
      expect(govern(vouching())).toMatch(/ca needs revocationLists/);
      expect(order(vouching({ name: "renewed" }))).toMatch(/renewed needs revocationLists/);
      expect(order(granting(person("ann")))).toBe("");
      expect(order(vouching({ revocationLists: [] }))).toBe("");
      expect(bank().access?.authorities?.[0]?.revocationLists).toEqual([]);
    });

    const ends: readonly (readonly [string, readonly ActionDocument[]])[] = [
      ["nothing", []],
      ["turning the list off", [vouching({ revocationLists: [] })]],
      ["revoking the authority", [revoking("ca")]],
    ];
    test.each(ends)("remembers that, but no address, when a stolen key is revoked after %s", (_, thefts) => {
      const { order, govern, run, sign, bank, chain } = setUp();
      expect([govern(vouching()), order(vouching({ revocationLists }))]).toEqual(["", ""]);
      for (const theft of thefts) expect(order(theft)).toBe("");
      const key = hex(55);
      expect(govern({ kind: "rotate-institution", bic, key, overlapSeconds: 0 })).toBe("");
      chain.reopen();
      expect(bank().access?.authorities).toEqual([]);
      expect(run(sign(vouching(), key))).toMatch(/ca needs revocationLists/);
      expect(run(sign(vouching({ revocationLists }), key))).toBe("");
    });
  });

  test("stamps a person anew when one of their certificates ends, and not when one is added", () => {
    const { order, bank, chain } = setUp();
    const authority = (name: string) => ({
      name,
      certificate: `-----BEGIN CERTIFICATE-----${name}-----END CERTIFICATE-----`,
    });
    const ann = (more = {}) => granting({ ...person("ann"), ...more });
    function stamps(action: ActionDocument): boolean {
      const sinceOf = () => bank().access?.principals?.[0]?.since;
      const before = sinceOf();
      expect(order(action)).toBe("");
      chain.reopen();
      return sinceOf() !== before;
    }
    expect(order(ann({ authorities: ["a"] }))).toMatch(/has no authority a/);
    expect(stamps({ ...ann(), authorities: ["a", "b"].map(authority) })).toBe(true);
    expect(stamps(ann({ keys: [hex(1)] }))).toBe(false);
    expect(stamps({ kind: "grant-access", bic, authorities: [authority("c")] })).toBe(false);
    expect(stamps(ann())).toBe(true);
    expect(stamps({ ...revoking("ann"), serials: ["A"] })).toBe(true);
    expect(stamps(ann({ authorities: ["a", "b"] }))).toBe(true);
    expect([stamps(revoking("c")), stamps(revoking("b"))]).toEqual([false, true]);
  });

  test("is bounded, and a full one can still be revoked and saved", () => {
    const { order, names, chain } = setUp();
    const many = Array.from({ length: maxPrincipals }, (_, at) => person(`p${at}`));
    expect(order(granting(...many))).toBe("");
    expect(order(granting(person("more")))).toMatch(/at most 256/);
    const long = many.slice(0, 100).map(({ name }) => person(name, `CN=${name}`.padEnd(256, "x")));
    expect(order(granting(...long))).toMatch(/at most 32 KiB/);
    chain.reopen();
    expect(order(revoking("p0"))).toBe("");
    expect(names()).toHaveLength(maxPrincipals - 1);
  });

  test("loses what a stolen key has granted and announced when that key is revoked", () => {
    const { order, govern, names, bank } = setUp({ approveEntries: true, approveReleases: true });
    expect(govern(granting(person("ann")))).toBe("");
    expect(govern(setting({ approveReleases: false }))).toBe("");
    expect([order(granting(person("thief"))), order(setting({ approveEntries: false }))]).toEqual(["", ""]);
    expect(govern({ kind: "rotate-institution", bic, key: hex(54), overlapSeconds: 60 })).toBe("");
    expect(names()).toEqual(["ann", "thief"]);
    const { policyRevision = 0 } = bank();
    expect(govern({ kind: "rotate-institution", bic, key: hex(55), overlapSeconds: 0 })).toBe("");
    expect(bank().policyRevision).toBeGreaterThan(policyRevision);
    expect(names()).toEqual(["ann"]);
    expect(bank().announced?.map(({ change }) => change)).toEqual([{ approveReleases: false }]);
  });
});

const service = { urls: ["https://screen.example/"], instant: true };
/** Each control's tighter value and a weaker one. */
const pairs: readonly (readonly [SomeControls, SomeControls])[] = [
  [{ approveEntries: true }, { approveEntries: false }],
  [{ approveReleases: true }, { approveReleases: false }],
  [{ zones: ["EU"] }, { zones: ["EU", "US"] }],
  [{ zones: ["EU"] }, { zones: [null] }],
  [{ screening: service }, { screening: null }],
  [{ screening: service }, { screening: { ...service, instant: false } }],
  [{ screening: service }, { screening: { ...service, urls: [...service.urls, "https://other.example/"] } }],
  [{ webhooks: [] }, { webhooks: ["https://hook.example/"] }],
  [{ headerSigners: [hex(1)] }, { headerSigners: null }],
  [{ headerSigners: [hex(1)] }, { headerSigners: [hex(1), hex(2)] }],
  [{ retentionDays: 3_653 }, { retentionDays: 1 }],
  [{ lock: { mode: "Compliance", days: 10 } }, { lock: null }],
  [{ lock: { mode: "Compliance", days: 10 } }, { lock: { mode: "Compliance", days: 9 } }],
  [{ lock: { mode: "Compliance", days: 10 } }, { lock: { mode: "Governance", days: 10 } }],
  [{ personalDataDays: 1_827 }, { personalDataDays: 1 }],
  [{ erasures: [] }, { erasures: ["2027-01-31"] }],
  [{ legalHold: "CASE-1" }, { legalHold: null }],
  [{ governedHold: "CASE-2" }, { governedHold: null }],
  [{ delaySeconds: 3 * 86_400 }, { delaySeconds: 1 }],
];

describe("a control", () => {
  test.each(pairs)("goes from %j to %j only after the delay, and back at once", (tight, weak) => {
    const { govern, wait, controls, chain, now, bank } = setUp(tight);
    expect(govern(setting(weak))).toBe("");
    const dueAt = now() + 60_000 * delayMinutes;
    expect(bank().announced).toEqual([{ change: weak, by: "governance", dueAt }]);
    wait(delayMinutes - 0.5);
    chain.reopen();
    expect(controls()).toMatchObject(tight);
    // An idle chain makes a block for it.
    expect(chain.ledger.executed.dueAt).toBeLessThanOrEqual(dueAt);
    const { policyRevision = 0 } = bank();
    wait(0.5);
    expect(bank().policyRevision).toBeGreaterThan(policyRevision);
    expect([controls(), bank().announced]).toEqual([controlsOf({ controls: weak }), undefined]);
    expect(govern(setting(tight))).toBe("");
    expect(controls()).toEqual(controlsOf({ controls: tight }));
  });

  test("waits when the screening service gets another authority, in either direction", () => {
    for (const [from, to] of [
      [service, { ...service, secretNames: ["screening"] }],
      [{ ...service, secretNames: ["screening"] }, service],
    ]) {
      const { order, controls } = setUp({ screening: from! });
      expect([order(setting({ screening: to! })), controls().screening]).toEqual(["", from]);
    }
  });

  test.each(["the bank", "governance"])("stays if %s cancels the change, even in the block that is due", (who) => {
    const { order, govern, wait, controls, chain, sign, now } = setUp();
    expect(govern(setting({ personalDataDays: 1 }))).toBe("");
    wait(delayMinutes - 1);
    const due = now() + 60_000;
    expect((who === "the bank" ? order : govern)(cancelling("personalDataDays"))).toBe("");
    expect(now()).toBe(due);
    wait(dayMinutes);
    expect(controls().personalDataDays).toBe(1_827);
    expect(chain.ledger.admissionStatus(sign(cancelling("personalDataDays"))).kind).toBe("void");
  });

  test.each<SomeControls>([{ delaySeconds: 1 }, { retentionDays: 36_500 }, { lock: null }, { governedHold: null }])(
    "that binds the bank or costs the others is not the bank's to change: %j",
    (controls) => expect(setUp().order(setting(controls))).toMatch(/only the governance set changes/),
  );

  test("that all share cannot be held by one bank against governance", () => {
    const { order, govern } = setUp({ legalHold: "for ever" });
    expect(govern(setting({ retentionDays: 1, legalHold: null }))).toBe("");
    expect(order(cancelling("retentionDays"))).toMatch(/only the governance set cancels/);
    expect(govern({ kind: "suspend-institution", bic })).toBe("");
    expect(order(cancelling("legalHold"))).toMatch(/only the governance set cancels/);
  });

  test.each<SomeControls>([{ screening: service }, { zones: ["typo"] }, { headerSigners: [hex(1)] }])(
    "that gateways must have waits if the bank alone names the first: %j",
    (first) => {
      const { order, govern, controls } = setUp();
      expect([order(setting(first)), controls()]).toEqual(["", controlsOf({})]);
      expect([govern(setting(first)), controls()]).toEqual(["", controlsOf({ controls: first })]);
    },
  );

  test("of every bank is changed only by governance, and a new bank inherits it", () => {
    const { order, govern, bank, chain } = setUp();
    const all = { kind: "set-controls", controls: { retentionDays: 4_000 } } as const;
    expect(order(all)).toMatch(/only the governance set acts for every bank/);
    expect(govern(all)).toBe("");
    expect(govern({ kind: "add-institution", institution: { bic: "QSWNNL2AXXX", key: hex(7) } })).toBe("");
    const days = chain.ledger.state.institutions.map((_, index) => controlsOf(bank(index)).retentionDays);
    expect(new Set(days)).toEqual(new Set([4_000]));
  });

  test("is never weaker than something that was asked for a whole delay ago, in any order of changes", async () => {
    const step = fc.oneof(
      fc.record({ days: fc.integer({ min: 1, max: 9 }) }),
      fc.record({ delay: fc.integer({ min: 1, max: 9 }) }),
      fc.record({ minutes: fc.integer({ min: 1, max: 6 }) }),
      fc.constant({ cancels: true }),
    );
    const run = fc.property(fc.array(step, { maxLength: 20 }), (steps) => {
      const { order, govern, wait, controls, now } = setUp({ personalDataDays: 5, delaySeconds: 300 });
      let asked: { days: number; earliest: number } | undefined;
      for (const each of steps) {
        const before = controls();
        if ("days" in each) {
          expect(order(setting({ personalDataDays: each.days }))).toBe("");
          asked = { days: each.days, earliest: now() + 1_000 * before.delaySeconds };
        } else if ("delay" in each) govern(setting({ delaySeconds: 60 * each.delay }));
        else if ("minutes" in each) wait(each.minutes);
        else if (order(cancelling("personalDataDays")) === "") asked = undefined;
        const days = controls().personalDataDays;
        const isDue = asked !== undefined && asked.earliest <= now();
        if (isDue) expect(days).toBe(asked?.days);
        else expect(days).toBeGreaterThanOrEqual(before.personalDataDays);
      }
    });
    await fc.assert(run, { numRuns: 40 });
  });
});

describe("with a shard", () => {
  const erasure = { kind: "set-controls", bic: bicOf(0), controls: { erasures: ["2027-01-31"] } } as ActionDocument;
  const erasuresAt = (links: LinkedChains, name: string) =>
    controlsOf(links.ledger(name).state.institutions[0]!).erasures;
  function announce() {
    const links = new LinkedChains(["p1"], banksAt(["p1"], 100));
    expect(links.govern("p1", erasure)).toMatch(/governed at the hub/);
    expect(links.govern(hubName, erasure)).toBe("");
    links.relayAll();
    expect(links.ledger("p1").state.institutions[0]?.announced).toHaveLength(1);
    return links;
  }

  test("a change takes effect there only when the hub says so", () => {
    const links = announce();
    links.now += 60_000 * delayMinutes;
    links.execute("p1");
    expect(erasuresAt(links, "p1")).toEqual([]);
    links.relayAll();
    expect(erasuresAt(links, "p1")).toEqual(["2027-01-31"]);
  });

  test("a hub that is restored from before a legal hold does not lift it there", () => {
    const links = new LinkedChains(["p1"], banksAt(["p1"], 100));
    const restore = links.checkpoint(hubName);
    const controls = { legalHold: "CASE-1", screening: service };
    expect(links.govern(hubName, { kind: "set-controls", bic: bicOf(0), controls })).toBe("");
    links.relayAll();
    restore();
    links.relink("p1");
    expect(links.govern(hubName, { kind: "suspend-institution", bic: bicOf(0) })).toBe("");
    links.relayAll();
    const bank = links.ledger("p1").state.institutions[0]!;
    expect([bank.suspended, controlsOf(bank)]).toMatchObject([true, { legalHold: "CASE-1", screening: null }]);
  });

  test("the revision of a policy grows there, also when a restored hub takes a change back", () => {
    const links = new LinkedChains(["p1"], banksAt(["p1"], 100));
    const row = () => links.ledger("p1").state.institutions[0]!;
    const restore = links.checkpoint(hubName);
    expect(links.govern(hubName, { ...granting(person("ann")), bic: bicOf(0) })).toBe("");
    links.relayAll();
    expect(row().policyRevision).toBe(1);
    restore();
    links.relink("p1");
    links.relayAll();
    expect([row().access, row().policyRevision]).toEqual([undefined, 2]);
  });

  test("a restore's correction of a webhook applies at once, and one that erases waits again", () => {
    const links = new LinkedChains(["p1"], banksAt([hubName], 100));
    const controls = { webhooks: ["https://hook.example/"], erasures: ["2027-01-31"] };
    links.checkpoint(hubName, [{ kind: "set-controls", bic: bicOf(0), controls }])();
    expect(controlsOf(links.ledger(hubName).state.institutions[0]!)).toMatchObject({ ...controls, erasures: [] });
  });

  test("a restore drops what was announced, because a lost block may have cancelled it", () => {
    const links = announce();
    links.checkpoint(hubName)();
    expect(links.ledger(hubName).state.institutions[0]?.announced).toBeUndefined();
  });
});
