import { expect, test } from "vitest";
import type { Action } from "../../protocol/ledger/state/governance/action.ts";
import { foundConsortium } from "../../protocol/ledger/testing/consortium.ts";
import { governance as schema } from "../api/governance-status.ts";
import { describeGovernance } from "./governance-status.ts";

test("however many keys fill their room, the status stays small and shows a later expulsion", () => {
  const { set, governance } = foundConsortium().ledger.state;
  const opened = (key: number, action: Action) => ({
    id: "",
    action,
    expiresAt: 1,
    nonce: 0,
    opener: `${key}`,
    approvals: [{ key: `${key}`, signature: "" }],
  });
  const large: Action = { kind: "route-parties", parties: Array(570).fill("KLNBDE33XXX") };
  const proposals = [
    ...Array.from({ length: 31 * 8 }, (_, n) => opened(n >> 3, large)),
    opened(31, { kind: "expel-site", site: "d" }),
  ];
  const status = schema.parse(describeGovernance({ set, governance: { ...governance, proposals } }));
  expect(JSON.stringify(status).length).toBeLessThan(400_000);
  expect(status.proposals?.find(({ summary }) => summary === "Expel site d")?.document).toContain("expel-site");
});
