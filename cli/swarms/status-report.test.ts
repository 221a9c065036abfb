import { expect, test } from "vitest";
import { healthyStatus, quickstart, seat } from "../testing/swarm-status-fixture.ts";
import { buildSwarmReport } from "./status-report.ts";

const metadata = { name: "quickstart", uid: "1", resourceVersion: "1" };

test.each([
  { known: "no chain yet", status: { chainId: "", seats: [] }, required: [1, 1, 1, 1] },
  { known: "a sole region", status: { seats: [seat("eu-west")] }, required: [1, 0, 0, 0] },
  { known: "the chain's rule", status: { requiredRegions: [{ name: "us-east", power: 2 }] }, required: [0, 2, 0, 0] },
])("the power that each region must sign with follows from $known", ({ status, required }) => {
  const swarm = { apiVersion: "", kind: "", ...quickstart(), metadata, status: healthyStatus(status) };
  expect(buildSwarmReport(swarm, [], new Map()).regions.map((region) => region.required)).toEqual(required);
});
