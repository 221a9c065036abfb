import { expect, test } from "vitest";
import { maxDirectoryAgeMs } from "../state/links/timing.ts";
import { banksAt, bicOf, LinkedChains } from "../testing/linked-chains.ts";
import { payOn } from "../testing/linked-payments.ts";

/** The first eight banks have large rows, of which a packet takes six. The other three come after them. */
const large = 8;
const [payer, payee, thief] = [large, large + 1, large + 2];

function open() {
  const linked = new LinkedChains(["p"], banksAt(Array(large + 3).fill("p"), 100));
  for (let bank = 0; bank < large; bank++) {
    const parties = Array.from(
      { length: 3_000 },
      (_, i) => `${bicOf(100 + bank).slice(0, 8)}${i.toString(36).toUpperCase().padStart(3, "0")}`,
    );
    expect(linked.govern("hub", { kind: "route-parties", parties, through: bicOf(bank) })).toBe("");
  }
  linked.relayAll();
  let keys = 1e6;
  const rotation = (bank: number) =>
    ({ kind: "rotate-institution", bic: bicOf(bank), key: `${keys++}`.padStart(64, "0"), overlapSeconds: 0 }) as const;
  /** Before each packet, every large bank changes its key. */
  function relayAmidRotations(packets: number): void {
    for (let sent = 0; sent < packets; sent++) {
      linked.execute(
        "hub",
        [],
        Array.from({ length: large }, (_, bank) => rotation(bank)),
      );
      expect(
        linked
          .chain("hub")
          .newest()
          .governance.map(({ reason }) => reason),
      ).toEqual(Array(large).fill(""));
      expect(linked.relay("hub", "p")).toBe("packet-taken");
      // No packet has brought all the changes.
      expect(keysAt("p")).not.toEqual(keysAt("hub"));
    }
  }
  const keysAt = (name: string) => linked.ledger(name).state.institutions.map(({ key }) => key);
  return { linked, relayAmidRotations, keysAt };
}

test.each([0, 1])("banks that keep changing hold back no suspension that comes after %i packets", (packets) => {
  const { linked, relayAmidRotations } = open();
  relayAmidRotations(packets);
  for (const bank of [0, thief])
    expect(linked.govern("hub", { kind: "suspend-institution", bic: bicOf(bank) })).toBe("");
  relayAmidRotations(2);
  expect([0, thief].map((bank) => payOn(linked, "p", bank, payee))).toEqual(["suspended", "suspended"]);
});

test("they hold back no money, and do not let the directory grow old", () => {
  const { linked, relayAmidRotations } = open();
  const funding = { kind: "fund", institution: bicOf(payer), currency: "EUR", amount: 7, reference: "a" } as const;
  expect(linked.govern("hub", funding)).toBe("");
  relayAmidRotations(1);
  expect(linked.balance("p", payer)).toBe(107);
  linked.now += maxDirectoryAgeMs + 60_000;
  // The pass that ends first has read its first pages before the silence.
  relayAmidRotations(1);
  expect(payOn(linked, "p", payer, payee)).toBe("not-home");
  relayAmidRotations(2);
  expect(payOn(linked, "p", payer, payee)).toBe("settled");
});

test("a bank that is added in the middle of a pass arrives with its account, and only then its money", () => {
  const { linked, relayAmidRotations } = open();
  relayAmidRotations(1);
  const [index, bic] = [large + 3, bicOf(large + 3)];
  const actions = [
    { kind: "add-institution", institution: { bic, key: "f".repeat(64), home: "p" } },
    { kind: "open-account", account: { institution: bic, currency: "EUR", openingBalance: 0 } },
    ...[bic, bicOf(payer)].map(
      (institution) => ({ kind: "fund", institution, currency: "EUR", amount: 7, reference: institution }) as const,
    ),
  ] as const;
  for (const action of actions) expect(linked.govern("hub", action)).toBe("");
  relayAmidRotations(1);
  expect(linked.balance("p", payer)).toBe(100);
  relayAmidRotations(1);
  expect([linked.balance("p", payer), linked.balance("p", index)]).toEqual([107, 7]);
});

test("a restored shard pays again, and has every key once the banks stop", () => {
  const { linked, relayAmidRotations, keysAt } = open();
  linked.checkpoint("p")();
  linked.relink("p");
  relayAmidRotations(2);
  linked.relay("p", "hub");
  relayAmidRotations(1);
  expect(payOn(linked, "p", payer, payee)).toBe("settled");
  linked.relayAll();
  expect(keysAt("p")).toEqual(keysAt("hub"));
});
