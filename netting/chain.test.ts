import { createClient, createRouterTransport } from "@connectrpc/connect";
import { expect, test } from "vitest";
import { nettingChain } from "../protocol/ledger/testing/netting.ts";
import { SettlementService } from "../protocol/proto/validator/v1/validator_pb.js";
import { createChain } from "./chain.ts";

const group = nettingChain().group();

function validatorAt(height: number, seat: string) {
  const getNetting = () => ({
    chainId: new Uint8Array(32),
    groups: JSON.stringify([{ ...group, notBefore: height }]),
    height: BigInt(height),
  });
  const transport = createRouterTransport(({ service }) =>
    service(SettlementService, { getNetting, getDirectory: () => ({}) }),
  );
  return { seat, client: createClient(SettlementService, transport) };
}

test("neither one seat with two identities nor lagging seats change the agent's view", async () => {
  let heights = [99, 99, 5, 5, 4];
  const chain = createChain("retail", () => heights.map((height, i) => validatorAt(height, "aabcd"[i]!)));
  const view = await chain.read();
  expect(view.group.notBefore).toBe(5);
  heights = [4, 4, 4, 5, 5];
  expect(await chain.read()).toBe(view);
  heights = [4, 4, 4, 6, 7];
  await expect(chain.read()).rejects.toThrow("no 2 seats report the same group");
});
