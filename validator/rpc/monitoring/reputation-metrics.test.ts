import { expect, test } from "vitest";
import type { Standing } from "../../../protocol/ledger/state/membership/leader-reputation.ts";
import { createMetrics } from "./metrics.ts";
import { publishReputation } from "./reputation-metrics.ts";

test("metrics follow a demotion and its end", async () => {
  const metrics = createMetrics("one");
  let standings: Standing[] = [{ id: "one", score: 10, reason: "slow", demoted: true }];
  publishReputation(metrics, () => ({ seat: "one", standings }));
  const scrape = async () => (await metrics.scrape()).text.match(/^consensus_leader_.*/gm);
  const lines = (score: number, demoted: number) => [
    `consensus_leader_score{seat="one"} ${score}`,
    `consensus_leader_demoted{peer="one",reason="slow",seat="one"} ${demoted}`,
  ];
  expect(await scrape()).toEqual(lines(10, 1));
  standings = [];
  expect(await scrape()).toEqual(lines(100, 0));
});
