import { expect, test } from "vitest";
import { createSwarm } from "../../validator/driver/testing/swarm.ts";
import { testBlock } from "../../validator/storage/testing.ts";
import { createActionRecord } from "./trail/record.ts";
import { accessIntervalMs, createZoneHolders, privateAccessAct } from "./zone-holders.ts";

const blockAt = (time: number, zones: string[][]) => ({
  hash: "",
  header: { ...testBlock(1, []).header, time },
  set: createSwarm({ seed: 1, zones }).genesisConfig,
});

test("members that join the zone later may hold a payload; those that left before it came do not", () => {
  const holders = createZoneHolders();
  holders.addFinalBlocks([blockAt(10, [["EU"], ["EU"], [], []]), blockAt(20, [[], ["EU"], ["EU"], ["US"]])]);
  expect(holders.list("EU", 10).map(({ name }) => name)).toEqual(["seat-0", "seat-1", "seat-2"]);
  expect(holders.list("EU", 11).map(({ name }) => name)).toEqual(["seat-1", "seat-2"]);
});

test("each replica of a gateway is listed for as long as its record stands for its accesses", () => {
  const holders = createZoneHolders();
  for (const [time, address] of ["10.0.0.1", "10.0.0.2", "10.0.0.1"].entries())
    holders.addRecord(
      createActionRecord(time, "CN=gateway", { act: privateAccessAct, zone: "EU", access: "read", address }),
    );
  expect(holders.list("EU", accessIntervalMs + 1)).toHaveLength(2);
  expect(holders.list("EU", accessIntervalMs + 2)).toMatchObject([{ role: "reader", location: "10.0.0.1", since: 0 }]);
  expect(holders.list("US", 0)).toEqual([]);
});
