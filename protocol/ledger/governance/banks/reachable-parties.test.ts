/** Agents and the institutions through which they are paid, from genesis and by governance. */
import { expect, test } from "vitest";
import { restoreLedger } from "../../block-execution.ts";
import type { ActionDocument } from "../../state/governance/action.ts";
import { ledgerOptionsOf, signAction, type TestChain, testChain, testGenesis } from "../../testing/chain.ts";

const [frankfurt, newYork] = ["QSWADEFFXXX", "QSWBUS33XXX"];
const small = "KLNBDE33XXX";

const chainOf = (): TestChain =>
  testChain({
    institutions: testGenesis().genesis.institutions.map((each) =>
      each.bic === frankfurt ? { ...each, reachableParties: [small, "INFSC/QSWA0*"] } : each,
    ),
  });

function executeAction(chain: TestChain, action: ActionDocument): string | undefined {
  return chain.execute([], { governance: [signAction(chain, action)] }).governance[0]?.reason;
}

const partiesOf = ({ ledger }: TestChain, bic: string) =>
  ledger.state.institutions.find((institution) => institution.bic === bic)?.reachableParties;

test("parties come, change their institution, and go; every change is under the root", () => {
  const chain = chainOf();
  const roots = new Set([chain.ledger.executed.root]);
  const route = (parties: readonly string[], through?: string) => {
    const reason = executeAction(chain, { kind: "route-parties", parties: [...parties], ...(through && { through }) });
    const { root, height } = chain.ledger.executed;
    roots.add(root);
    const restored = restoreLedger(ledgerOptionsOf(chain), chain.ledger.snapshot(), root);
    expect(restored).toMatchObject({ kind: "ok", value: { executed: { height } } });
    return reason;
  };
  expect(route([small, "USABA/021000021"], newYork)).toBe("");
  expect([partiesOf(chain, frankfurt), partiesOf(chain, newYork)]).toEqual([
    ["INFSC/QSWA0*"],
    [small, "USABA/021000021"],
  ]);
  expect(route([small, "USABA/021000021"])).toBe("");
  expect(partiesOf(chain, newYork)).toBeUndefined();
  expect(route([small])).toBe(`${small} is not routed through any institution`);
  expect(route([small], "QSWFCHZZXXX")).toBe("QSWFCHZZXXX is not on the chain");
  expect(route([newYork], frankfurt)).toBe(`${newYork} is on the chain itself`);
  expect(roots.size).toBe(6);
});

test("a bank that joins directly is no longer routed through another", () => {
  const chain = chainOf();
  expect(executeAction(chain, { kind: "add-institution", institution: { bic: small, key: "ab".repeat(32) } })).toBe("");
  expect(partiesOf(chain, frankfurt)).toEqual(["INFSC/QSWA0*"]);
});

test("an account may be in any ISO 4217 currency", () => {
  const account = { institution: newYork, currency: "MUR", openingBalance: 1 };
  expect(executeAction(chainOf(), { kind: "open-account", account })).toBe("");
});

test("the table of parties is bounded", () => {
  const chain = chainOf();
  const some = (from: number) => Array.from({ length: 2_600 }, (_, i) => `USABA/${100_000_000 + from + i}`);
  const reasons = Array.from({ length: 26 }, (_, i) =>
    executeAction(chain, { kind: "route-parties", parties: some(2_600 * i), through: newYork }),
  );
  expect(reasons).toEqual([...Array(25).fill(""), "the chain's table of reachable parties is full"]);
});
