import { Code, ConnectError, createRouterTransport } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { clientsOver } from "./connect.ts";
import { overInterchangeable } from "./interchangeable-servers.ts";

/** Each server answers with its number as the height, fails with a code, or never answers. */
function connectTo(...behaviours: ("answers" | "silent" | Code)[]) {
  const asked: number[] = [];
  const servers = behaviours.map((behaviour, at) => {
    async function getArchiveState() {
      asked.push(at);
      if (behaviour === "silent") await new Promise(() => {});
      if (typeof behaviour === "number") throw new ConnectError("", behaviour);
      return { height: BigInt(at) };
    }
    const transport = createRouterTransport(({ service }) => service(SettlementService, { getArchiveState }));
    return { transport, isSilent: () => behaviour === "silent" && asked.includes(at) };
  });
  const client = clientsOver(overInterchangeable(servers)).settlement;
  return { asked, ask: () => client.getArchiveState({}) };
}

test.each([Code.Unavailable, Code.DataLoss, "silent"] as const)(
  "after a server's fault (%s) the next one answers, and is asked first from then on",
  async (fault) => {
    const { ask, asked } = connectTo(fault, "answers");
    for (const _ of [1, 2]) expect((await ask()).height).toBe(1n);
    expect(asked).toEqual([0, 1, 1]);
  },
);

test("a refusal is an answer", async () => {
  const { ask, asked } = connectTo(Code.NotFound, "answers");
  await expect(ask()).rejects.toMatchObject({ code: Code.NotFound });
  expect(asked).toEqual([0]);
});

test("if all fail, damage is not hidden behind an outage", () =>
  expect(connectTo(Code.Unavailable, Code.DataLoss).ask()).rejects.toMatchObject({ code: Code.DataLoss }));
